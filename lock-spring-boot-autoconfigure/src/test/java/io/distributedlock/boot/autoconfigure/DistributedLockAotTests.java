package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.boot.autoconfigure.engine.NoLockStoreException;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.FakeLocks;
import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.expression.LockExpressionRoot;
import io.distributedlock.spring.job.JobDetector;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.aot.AotDetector;
import org.springframework.aot.generate.DefaultGenerationContext;
import org.springframework.aot.generate.GenerationContext;
import org.springframework.aot.generate.InMemoryGeneratedFiles;
import org.springframework.aot.generate.NameGenerator;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.aot.test.generate.CompilerFiles;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.test.tools.CompileWithForkedClassLoader;
import org.springframework.core.test.tools.TestCompiler;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.javapoet.ClassName;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for ahead-of-time processing: what a native image is told, and that the generated
 * code makes the same application.
 */
@Tag("all")
class DistributedLockAotTests {

	@Test
	void nativeImageIsToldOfTheAnnotatedMethodItsFallbackAndItsArguments() {
		process(Map.of(), (generation, generated) -> {
			RuntimeHints hints = generation.getRuntimeHints();
			assertThat(RuntimeHintsPredicates.reflection().onMethodInvocation(Shop.class, "buy")).accepts(hints);
			assertThat(RuntimeHintsPredicates.reflection().onMethodInvocation(Shop.class, "sorry")).accepts(hints);
			assertThat(RuntimeHintsPredicates.reflection().onMethodInvocation(Order.class, "id")).accepts(hints);
			assertThat(RuntimeHintsPredicates.reflection().onMethodInvocation(LockExpressionRoot.class, "methodName"))
				.accepts(hints);
			assertThat(RuntimeHintsPredicates.resource().forResource("io/distributedlock/store/redis/lease.lua"))
				.accepts(hints);
			assertThat(RuntimeHintsPredicates.proxies().forInterfaces(JedisClientConfiguration.class)).accepts(hints);
		});
	}

	@Test
	@CompileWithForkedClassLoader
	void generatedApplicationLocks() {
		process(Map.of(), (generation, generated) -> runGenerated(generated, Map.of(), (context) -> {
			assertThat(context.getBean(Shop.class).buy(new Order("42"))).isEqualTo("stock:42");
			context.getBean(FakeLocks.class)
				.failWith(new LockNotAcquiredException(LockKey.of("x"), LockNotAcquiredException.Reason.BUSY,
						Duration.ZERO, ""));
			assertThat(context.getBean(Shop.class).buy(new Order("42"))).isEqualTo("sorry 42");
		}));
	}

	@Test
	@CompileWithForkedClassLoader
	void locksThatWereOffAtBuildTimeCanBeSwitchedOn() {
		process(Map.of("distributed-lock.enabled", "false"), (generation, generated) -> runGenerated(generated,
				Map.of("distributed-lock.enabled", "true"),
				(context) -> assertThat(context.getBean(Shop.class).buy(new Order("42"))).isEqualTo("stock:42")));
	}

	@Test
	@CompileWithForkedClassLoader
	void locksThatWereOnAtBuildTimeCanBeSwitchedOff() {
		process(Map.of("distributed-lock.enabled", "true"), (generation, generated) -> runGenerated(generated,
				Map.of("distributed-lock.enabled", "false"),
				(context) -> assertThat(context.getBean(Shop.class).buy(new Order("42"))).isEqualTo("nothing")));
	}

	@Test
	@CompileWithForkedClassLoader
	void generatedApplicationClaimsTriggersAndIntervals() {
		process(Map.of(),
				(generation, generated) -> runGenerated(generated, Map.of("cron", "* * * * * *"),
						(context) -> await()
							.untilAsserted(() -> assertThat(context.getBean(JobDetector.class).jobs()).hasSize(2)
								.allSatisfy((job) -> assertThat(job.activity().latestRun()).isNotNull()))));
	}

	@Test
	void storeThatIsMissingFromTheBuildIsAttributedToAot() {
		SpringProperties.setFlag(AotDetector.AOT_ENABLED);
		try {
			assertThat(List.of(new NoLockStoreException(null), new NoLockStoreException("memory"),
					new NoLockStoreException("jdbc"), LockEngineFactory.unclearStore("memory", List.of("redis"))))
				.map(FailureAnalyses::of)
				.map((analysis) -> analysis.getDescription() + analysis.getAction())
				.allSatisfy((text) -> assertThat(text).contains("built with Spring AOT")
					.doesNotContain("io.distributedlock"));
		}
		finally {
			SpringProperties.setProperty(AotDetector.AOT_ENABLED, null);
		}
	}

	private static void process(Map<String, Object> properties, BiConsumer<GenerationContext, Generated> test) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
		context.register(AopAutoConfiguration.class, DataRedisAutoConfiguration.class, Shop.class, Report.class,
				FakeLocks.class, RedisLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, DistributedLockTransactionAutoConfiguration.class);
		InMemoryGeneratedFiles files = new InMemoryGeneratedFiles();
		DefaultGenerationContext generated = new DefaultGenerationContext(
				new NameGenerator(ClassName.get("com.example", "Shop")), files);
		ClassName className = new ApplicationContextAotGenerator().processAheadOfTime(context, generated);
		generated.writeGeneratedContent();
		test.accept(generated, new Generated(files, className));
	}

	@SuppressWarnings("unchecked")
	private static void runGenerated(Generated generated, Map<String, Object> properties,
			Consumer<GenericApplicationContext> test) {
		TestCompiler.forSystem().with(CompilerFiles.from(generated.files())).compile((compiled) -> {
			GenericApplicationContext context = new GenericApplicationContext();
			context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
			compiled.getInstance(ApplicationContextInitializer.class, generated.initializer().canonicalName())
				.initialize(context);
			try (context) {
				context.refresh();
				test.accept(context);
			}
		});
	}

	/**
	 * What was generated.
	 *
	 * @param files sources, classes and resources
	 * @param initializer the class that sets up the application
	 */
	private record Generated(InMemoryGeneratedFiles files, ClassName initializer) {

	}

	public record Order(String id) {

	}

	@EnableScheduling
	public static class Report {

		@Scheduled(cron = "${cron:-}")
		@DistributedLock(name = "report")
		public void create() {
		}

		@Scheduled(fixedDelayString = "1h")
		@DistributedLock(name = "outbox", runOn = RunOn.ONE_INSTANCE)
		public void publish() {
		}

	}

	public static class Shop {

		@DistributedLock(name = "stock", key = "#order.id", fallback = "sorry")
		public String buy(Order order) {
			return LockContext.current().map((lease) -> lease.key().id()).orElse("nothing");
		}

		String sorry(Order order, LockException ex) {
			return "sorry " + order.id();
		}

	}

}
