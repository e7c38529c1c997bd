package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the remedies for a call through {@code this} while a bean is created or
 * destroyed.
 */
class LifecycleCallTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@ParameterizedTest
	@ValueSource(classes = { Annotated.class, Initializing.class, Constructing.class, Injected.class, Destroyed.class,
			Closed.class })
	void selfInjectionIsNotAdvised(Class<?> type) {
		this.runner.withBean(type).run(this::assertAdvisesNoSelfInjection);
	}

	@Test
	void selfInjectionIsNotAdvisedForANamedInitMethod() {
		this.runner.withBean(Ordinary.class, Ordinary::new, (definition) -> definition.setInitMethodName("start"))
			.run(this::assertAdvisesNoSelfInjection);
	}

	@Test
	void selfInjectionIsAdvisedForAnOrdinaryMethod() {
		this.runner.withBean(Ordinary.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("with @Lazy"));
	}

	@Test
	void methodOfAnotherBeanIsLocked() {
		this.runner.withBean(Seed.class)
			.withBean(Delegating.class)
			.run((context) -> assertThat(context.getBean(Seed.class).held()).containsExactly("seed"));
	}

	@Test
	void callInsideTheTemplateIsLocked() {
		this.runner.withBean(LockingInCode.class)
			.run((context) -> assertThat(context.getBean(LockingInCode.class).held()).containsExactly("seed"));
	}

	private void assertAdvisesNoSelfInjection(AssertableApplicationContext context) {
		assertThat(context).hasFailed();
		assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
			.hasMessageContainingAll("Move the method to another bean", "LockTemplate.execute")
			.hasMessageNotContaining("@Lazy");
	}

	static class Seed {

		private List<String> held = List.of();

		@DistributedLock(name = "seed")
		public void seed() {
			this.held = AuditedApplications.heldLocks();
		}

		public List<String> held() {
			return this.held;
		}

	}

	static class Ordinary extends Seed {

		public void start() {
			seed();
		}

	}

	static class Annotated extends Ordinary {

		@PostConstruct
		void initialize() {
			start();
		}

	}

	static class Initializing extends Seed implements InitializingBean {

		@Override
		public void afterPropertiesSet() {
			seed();
		}

	}

	static class Constructing extends Seed {

		Constructing() {
			seed();
		}

	}

	static class Injected extends Seed {

		@Autowired
		void configure(LockTemplate locks) {
			seed();
		}

	}

	static class Destroyed extends Seed {

		@PreDestroy
		void stop() {
			seed();
		}

	}

	static class Closed extends Seed implements AutoCloseable {

		@Override
		public void close() {
			seed();
		}

	}

	record Delegating(Seed seed) {

		@PostConstruct
		void initialize() {
			this.seed.seed();
		}

	}

	static class LockingInCode extends Seed {

		private final LockTemplate locks;

		LockingInCode(LockTemplate locks) {
			this.locks = locks;
		}

		@PostConstruct
		void initialize() {
			this.locks.executeWithoutResult(LockRequest.of("seed"), (lease) -> seed());
		}

	}

}
