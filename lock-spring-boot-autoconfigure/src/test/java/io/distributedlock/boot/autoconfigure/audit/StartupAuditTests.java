package io.distributedlock.boot.autoconfigure.audit;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.PriorityOrdered;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the findings of the startup audit and for how they are reported.
 */
@ExtendWith(OutputCaptureExtension.class)
class StartupAuditTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@Test
	void annotationsWithoutEffectFailStartup() {
		this.runner.withUserConfiguration(Lifecycle.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("Job.start()",
					"it is the init method of bean 'declared'", "Job.stop()"));
		this.runner
			.withBean("inferred", Job.class, Job::new, (definition) -> definition.setDestroyMethodName("(inferred)"))
			.withUserConfiguration(Printing.class, Closing.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("Job.shutdown()",
					"it is the destroy method of bean 'inferred'", "Closing.close()", "Printing.toString()"));
	}

	@Test
	void allErrorsAreReportedInOneFailure() {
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
	void invalidSecondOrInheritedAnnotationFailsStartup() {
		this.runner.withUserConfiguration(InheritsInvalid.class, FinalImplementation.class, SecondIsInvalid.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains(
					"InheritsInvalid.invalid(String)", "FinalImplementation.invalid(String)",
					"SecondIsInvalid.invalid(String)"));
	}

	@Test
	void annotationThatSpringFindsFirstAlwaysApplies() {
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

	@Test
	void directlyRegisteredInstanceFailsStartup() {
		this.runner.withInitializer((context) -> context.getBeanFactory().registerSingleton("job", new Job()))
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("the bean 'job'",
					"the bean has no proxy"));
	}

	@Test
	void dependencyOfAPostProcessorFailsStartupUnlessItIsLazy() {
		ApplicationContextRunner application = this.runner.withBean(Plain.class);
		application.withUserConfiguration(EagerDependency.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("has no proxy", "@Lazy"));
		application.withUserConfiguration(LazyDependency.class)
			.run((context) -> assertThat(context.getBean(EarlyProcessor.class).bean.valid()).containsExactly("valid"));
	}

	@Test
	void proxyThatAnotherObjectWrapsIsAccepted() {
		this.runner.withBean(WrappingProcessor.class)
			.withBean("plain", Plain.class)
			.run((context) -> assertThat(context.getBean("plain", Valid.class).valid()).containsExactly("valid"));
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

	}

	static class Closing implements AutoCloseable {

		@Override
		@DistributedLock(name = "closing")
		public void close() {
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

	static class EarlyProcessor implements BeanPostProcessor, PriorityOrdered {

		final Valid bean;

		EarlyProcessor(Valid bean) {
			this.bean = bean;
		}

		@Override
		public int getOrder() {
			return 0;
		}

	}

	static class EagerDependency {

		@Bean
		static EarlyProcessor processor(Valid bean) {
			return new EarlyProcessor(bean);
		}

	}

	static class LazyDependency {

		@Bean
		static EarlyProcessor processor(@Lazy Valid bean) {
			return new EarlyProcessor(bean);
		}

	}

	static class WrappingProcessor implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String beanName) {
			return (bean instanceof Valid) ? Proxy.newProxyInstance(getClass().getClassLoader(),
					new Class<?>[] { Valid.class }, (proxy, method, arguments) -> method.invoke(bean, arguments))
					: bean;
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
