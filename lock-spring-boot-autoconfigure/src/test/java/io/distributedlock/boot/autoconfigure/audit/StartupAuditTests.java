package io.distributedlock.boot.autoconfigure.audit;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ContextClosedEvent;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the findings of the startup audit and for how they are reported.
 */
@ExtendWith(OutputCaptureExtension.class)
class StartupAuditTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@Test
	void allWarningsAreLoggedInOneMessageThatBeginsWithTheMethods(CapturedOutput output) {
		this.runner.withUserConfiguration(Lifecycle.class, Lazily.class, Printing.class, Closing.class)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(AuditedApplications.warnings(output)).singleElement()
			.asString()
			.contains("WARN", "Job.start()", "Job.stop()", "Job.shutdown()", "Closing.close()", "Lazily.stream()",
					"Lazily.numbers()", "Lazily.iterator()", "Lazily.future()", "Printing.toString()")
			.doesNotContain("Lazily.list()", "Lazily.iterable()");
		assertThat(output).contains("it is the init method of bean 'declared'",
				"it is the destroy method of bean 'inferred'", "return a List");
	}

	@Test
	void propertyTurnsWarningsIntoAFailure() {
		this.runner.withPropertyValues(AuditedApplications.STRICT)
			.withUserConfiguration(Closing.class, Lazily.class)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidDistributedLockException.class)
				.hasMessageContainingAll("Closing.close()", "Lazily.stream()", "fail-on-warning=false"));
	}

	@Test
	void allErrorsAndWarningsAreReportedInOneFailure() {
		this.runner.withUserConfiguration(Invalid.class, Final.class, UnknownStore.class, Closing.class)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidDistributedLockException.class)
				.hasMessageContainingAll("#typo", "has no unit", "the class is final", "there is no store 'none'",
						"Closing.close()"));
	}

	@Test
	void invalidMethodDoesNotRunBeforeTheAuditFailsStartup() {
		this.runner.withUserConfiguration(Invalid.class, CallsInvalid.class)
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidDistributedLockException.class)
				.hasMessageContaining("#typo"));
	}

	@Test
	void invalidAnnotationsThatReleasedVersionsIgnoreAreWarnings(CapturedOutput output) {
		this.runner.withUserConfiguration(InheritsInvalid.class, FinalImplementation.class, SecondIsInvalid.class)
			.run((context) -> {
				assertThat(context.getBean(InheritsInvalid.class).invalid("tea")).isEmpty();
				assertThat(context.getBean(InheritsInvalid.class).valid()).containsExactly("valid");
				assertThat(context.getBean(SecondIsInvalid.class).invalid("tea")).containsExactly("first");
			});
		assertThat(AuditedApplications.warnings(output)).singleElement()
			.asString()
			.contains("InheritsInvalid.invalid(String)", "FinalImplementation.valid()",
					"SecondIsInvalid.invalid(String)");
	}

	@Test
	void lockOfReleasedVersionsIsStillAcquired() {
		// Spring's lookup searches the interfaces of a class before its superclass.
		this.runner.withUserConfiguration(Redeclaring.class)
			.run((context) -> assertThat(context.getBean(Redeclaring.class).valid()).containsExactly("replacing",
					"valid"));
	}

	@Test
	void beanThatIsAProxyItselfAcquiresTheLocksOfAllItsInterfaces() {
		ProxyFactory repository = new ProxyFactory(new Plain());
		repository.setInterfaces(Valid.class, AlsoValid.class);
		this.runner.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Valid.class, () -> (Valid) repository.getProxy())
			.run((context) -> assertThat(context.getBean(Valid.class).valid()).containsExactly("also", "valid"));
	}

	@Test
	void methodInheritedFromAPackagePrivateClassIsLocked() {
		this.runner.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Visible.class)
			.run((context) -> assertThat(context.getBean(Visible.class).hidden()).containsExactly("hidden"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lazy", "prototype", "scoped", "product" })
	void beanWhoseClassIsUnknownAtStartupIsReportedOnceWhenItIsCreated(String name, CapturedOutput output) {
		this.runner.withUserConfiguration(Undeclared.class).run((context) -> {
			assertThat(AuditedApplications.warnings(output)).isEmpty();
			context.getBean(name, Runnable.class).run();
			context.getBean(name, Runnable.class).run();
			assertThat(AuditedApplications.warnings(output)).singleElement()
				.asString()
				.contains("SelfCalling.sell() called from");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "singleton", "prototype" })
	void beanThatIsNotCreatedIsReportedByItsDeclaredType(String scope, CapturedOutput output) {
		this.runner.withBean("shop", SelfCalling.class, SelfCalling::new, (definition) -> {
			definition.setLazyInit(true);
			definition.setScope(scope);
		}).run((context) -> {
			assertThat(context.getBeanFactory().containsSingleton("shop")).isFalse();
			assertThat(AuditedApplications.warnings(output)).hasSize(1);
			context.getBean("shop");
			assertThat(AuditedApplications.warnings(output)).hasSize(1);
		});
	}

	@Test
	void methodOutsideTheInterfacesOfALazyBeanIsReported(CapturedOutput output) {
		this.runner.withPropertyValues("spring.aop.proxy-target-class=false")
			.withUserConfiguration(Undeclared.class)
			.run((context) -> context.getBean("lazy"));
		assertThat(output).contains("SelfCalling.sell(): the bean has a JDK interface proxy");
	}

	@Test
	void directlyRegisteredInstanceIsReported(CapturedOutput output) {
		this.runner.withInitializer((context) -> context.getBeanFactory().registerSingleton("job", new Job()))
			.run((context) -> assertThat(output).contains("Bean 'job'", "the bean has no proxy"));
	}

	@Test
	void correctApplicationLogsNothingAndTheRemedyForDestroyMethodsWorks(CapturedOutput output) {
		List<String> heldAtShutdown = new ArrayList<>();
		this.runner.withUserConfiguration(Correct.class, Left.class, Right.class)
			.withAllowCircularReferences(true)
			.run((context) -> {
				context.getBean("prototype");
				Job job = context.getBean("job", Job.class);
				context.addApplicationListener(
						(ApplicationListener<ContextClosedEvent>) (event) -> heldAtShutdown.addAll(job.shutdown()));
			});
		assertThat(heldAtShutdown).containsExactly("job");
		assertThat(output.getAll().lines().filter((line) -> line.contains("WARN"))).singleElement()
			.asString()
			.contains("apply within this JVM only");
	}

	static class Job {

		@DistributedLock(name = "job")
		public void start() {
		}

		@DistributedLock(name = "job")
		public void stop() {
		}

		@DistributedLock(name = "job")
		public List<String> shutdown() {
			return AuditedApplications.heldLocks();
		}

	}

	static class Lifecycle {

		@Bean(initMethod = "start", destroyMethod = "stop")
		Job declared() {
			return new Job();
		}

		@Bean
		Job inferred() {
			return new Job();
		}

	}

	static class Closing implements AutoCloseable {

		@Override
		@DistributedLock(name = "closing")
		public void close() {
		}

	}

	@DistributedLock(name = "lazily")
	static class Lazily {

		public Stream<String> stream() {
			return Stream.empty();
		}

		public IntStream numbers() {
			return IntStream.empty();
		}

		public Iterator<String> iterator() {
			return List.<String>of().iterator();
		}

		public CompletableFuture<Stream<String>> future() {
			return new CompletableFuture<>();
		}

		public List<String> list() {
			return List.of();
		}

		public Iterable<String> iterable() {
			return List.of();
		}

	}

	static class Printing {

		@Override
		@DistributedLock(name = "printing")
		public String toString() {
			return "";
		}

	}

	static class Invalid {

		@DistributedLock(key = "#typo")
		public void key(String id) {
			throw new AssertionError("Runs without its lock");
		}

		@DistributedLock(ttl = "10")
		public void ttl() {
		}

	}

	static class CallsInvalid {

		CallsInvalid(Invalid invalid) {
			invalid.key("tea");
		}

	}

	static final class Final {

		@DistributedLock
		public void sell() {
		}

	}

	static class UnknownStore {

		@DistributedLock(store = "none")
		public void sell() {
		}

	}

	interface Valid {

		@DistributedLock(name = "valid")
		default List<String> valid() {
			return AuditedApplications.heldLocks();
		}

	}

	interface AlsoValid {

		@DistributedLock(name = "also")
		List<String> valid();

	}

	static class Plain implements Valid {

	}

	interface WithInvalid {

		@DistributedLock(name = "invalid", key = "#typo")
		List<String> invalid(String id);

	}

	interface Extending extends Valid, WithInvalid {

		@Override
		default List<String> invalid(String id) {
			return AuditedApplications.heldLocks();
		}

	}

	static class InheritsInvalid implements Extending {

	}

	static final class FinalImplementation implements Extending {

	}

	interface First {

		@DistributedLock(name = "first")
		List<String> invalid(String id);

	}

	static class SecondIsInvalid implements First, WithInvalid {

		@Override
		public List<String> invalid(String id) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Replacing implements Valid {

		@Override
		@DistributedLock(name = "replacing")
		public List<String> valid() {
			return AuditedApplications.heldLocks();
		}

	}

	static class Redeclaring extends Replacing implements Valid {

		@Override
		public List<String> valid() {
			return AuditedApplications.heldLocks();
		}

	}

	static class Hidden {

		@DistributedLock(name = "hidden")
		public List<String> hidden() {
			return AuditedApplications.heldLocks();
		}

	}

	public static class Visible extends Hidden {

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

	}

	static class Correct {

		@Bean(destroyMethod = "")
		Job job() {
			return new Job();
		}

		@Bean
		@Scope("prototype")
		Closing prototype() {
			return new Closing();
		}

		@Bean
		AnnotatedClass annotatedClass() {
			return new AnnotatedClass();
		}

	}

	@DistributedLock(name = "class")
	static class AnnotatedClass implements InitializingBean, AutoCloseable {

		@Override
		public void afterPropertiesSet() {
		}

		@Override
		public void close() {
		}

	}

	static class Left implements Valid {

		@Autowired
		Right right;

	}

	static class Right implements Valid {

		@Autowired
		Left left;

	}

}
