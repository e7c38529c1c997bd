package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.spring.DistributedLock;
import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinitionCustomizer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Tests that the audit also rejects beans that are created after startup.
 */
class LateBeanTests {

	private static final BeanDefinitionCustomizer LAZY = (definition) -> definition.setLazyInit(true);

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@ParameterizedTest
	@ValueSource(strings = { "lazy", "prototype", "scoped", "product" })
	void everyAttemptToCreateTheBeanFails(String name) {
		this.runner.withUserConfiguration(Undeclared.class).run((context) -> {
			assertThat(context).hasNotFailed();
			for (int attempt = 0; attempt < 2; attempt++) {
				assertThatException().isThrownBy(() -> context.getBean(name, Runnable.class).run())
					.withStackTraceContaining("SelfCalling.sell() called from");
			}
			assertThat(context.getBean("correct", Supplier.class).get()).isEqualTo(List.of("stock"));
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "singleton", "prototype" })
	void declaredTypeFailsStartup(String scope) {
		this.runner
			.withBean("shop", SelfCalling.class, SelfCalling::new, LAZY, (definition) -> definition.setScope(scope))
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("called from"));
	}

	@Test
	void unknownStoreIsRejected() {
		assertRejected(this.runner.withBean("late", Object.class, UnknownStore::new, LAZY), "there is no store 'none'");
	}

	@Test
	void methodOutsideTheInterfacesOfTheProxyIsRejected() {
		assertRejected(this.runner.withPropertyValues("spring.aop.proxy-target-class=false")
			.withBean("late", Object.class, SelfCalling::new, LAZY), "the bean has a JDK interface proxy");
	}

	@Test
	void warningIsFatalOnlyWithTheProperty() {
		ApplicationContextRunner application = this.runner.withBean("late", Object.class, ShortTtl::new, LAZY);
		application.run((context) -> assertThat(context.getBean("late")).isInstanceOf(ShortTtl.class));
		assertRejected(application.withPropertyValues(AuditedApplications.STRICT), "three command timeouts");
	}

	@Test
	void initMethodDoesNotRun() {
		AtomicInteger runs = new AtomicInteger();
		BeanDefinitionCustomizer init = (definition) -> definition.setInitMethodName("migrate");
		assertRejected(this.runner.withBean("late", Object.class, () -> new Migration(runs), LAZY, init),
				"init method");
		this.runner.withBean("eager", Migration.class, () -> new Migration(runs), init)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("init method"));
		assertThat(runs).hasValue(0);
	}

	@Test
	void lifecycleCallbackThatCallsALockedMethodDoesNotRun() {
		AtomicInteger runs = new AtomicInteger();
		assertRejected(this.runner.withBean("late", Object.class, () -> new EagerMigration(runs), LAZY), "called from");
		assertThat(runs).hasValue(0);
	}

	private static void assertRejected(ApplicationContextRunner application, String problem) {
		application.run((context) -> {
			assertThat(context).hasNotFailed();
			assertThatException().isThrownBy(() -> context.getBean("late")).withStackTraceContaining(problem);
		});
	}

	static class SelfCalling implements Runnable {

		@Override
		public void run() {
			sell();
		}

		@DistributedLock(name = "stock")
		public void sell() {
		}

	}

	static class Correct implements Supplier<List<String>> {

		@Override
		@DistributedLock(name = "stock")
		public List<String> get() {
			return AuditedApplications.heldLocks();
		}

	}

	static class UnknownStore {

		@DistributedLock(name = "stock", store = "none")
		public void sell() {
		}

	}

	static class ShortTtl {

		@DistributedLock(name = "stock", ttl = "2s")
		public void sell() {
		}

	}

	static class Migration {

		private final AtomicInteger runs;

		Migration(AtomicInteger runs) {
			this.runs = runs;
		}

		@DistributedLock(name = "migration")
		public void migrate() {
			this.runs.incrementAndGet();
		}

	}

	static class EagerMigration extends Migration {

		EagerMigration(AtomicInteger runs) {
			super(runs);
		}

		@PostConstruct
		void initialize() {
			migrate();
		}

	}

	static class Undeclared {

		@Bean
		@Lazy
		Runnable lazy() {
			return new SelfCalling();
		}

		@Bean
		@Scope("prototype")
		Runnable prototype() {
			return new SelfCalling();
		}

		@Bean
		@Scope(value = "prototype", proxyMode = ScopedProxyMode.INTERFACES)
		Runnable scoped() {
			return new SelfCalling();
		}

		@Bean
		FactoryBean<Runnable> product() {
			return new FactoryBean<>() {

				@Override
				public Runnable getObject() {
					return new SelfCalling();
				}

				@Override
				public Class<?> getObjectType() {
					return Runnable.class;
				}

			};
		}

		@Bean
		@Lazy
		Supplier<List<String>> correct() {
			return new Correct();
		}

	}

}
