package io.distributedlock.boot.autoconfigure.audit;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about a bean that registers itself instead of its proxy.
 */
@ExtendWith(OutputCaptureExtension.class)
class SelfRegistrationTests {

	@ParameterizedTest
	@ValueSource(classes = { Subscriber.class, RegisteredStrategy.class, MappedStrategy.class, WrappedStrategy.class })
	void registrationCausesOneWarningAndDoesNotFailStartup(Class<?> bean, CapturedOutput output) {
		start(bean);
		assertThat(output).containsOnlyOnce("passes 'this'")
			.contains(bean.getSimpleName(), "may bypass", "the lock 'order'");
	}

	@Test
	void otherUsesOfThisCauseNoWarning(CapturedOutput output) {
		start(Unregistered.class);
		assertThat(output).doesNotContain("passes 'this'");
	}

	@Test
	void constructorIsNamedByItsClass(CapturedOutput output) {
		start(WrappedStrategy.class);
		assertThat(output).contains("passes 'this' to new SelfRegistrationTests.Wrapper.").doesNotContain("<init>");
	}

	@Test
	void overloadThatTheReceiverCannotCallCausesNoWarning(CapturedOutput output) {
		start(OverloadedTask.class);
		assertThat(output).doesNotContain("passes 'this'");
	}

	private static void start(Class<?> bean) {
		AuditedApplications.runner().withBean(bean).run((context) -> assertThat(context).hasNotFailed());
	}

	interface Registry {

		void subscribe(Consumer<String> listener);

		void register(Strategy strategy);

		void remove(Strategy strategy);

	}

	interface Listener extends Consumer<String> {

	}

	abstract static class Subscription implements Listener {

		void start(Registry first, Registry second) {
			first.subscribe(this);
			second.subscribe(this);
		}

	}

	static class Subscriber extends Subscription {

		@Override
		@DistributedLock(name = "order")
		public void accept(String message) {
		}

	}

	abstract static class Strategy {

		@DistributedLock(name = "order")
		void pay() {
		}

	}

	static class RegisteredStrategy extends Strategy {

		void start(Registry registry) {
			registry.register(this);
		}

	}

	static class MappedStrategy extends Strategy {

		void start(Map<String, Strategy> strategies) {
			strategies.put("card", this);
		}

	}

	record Wrapper(Strategy strategy) {

	}

	static class WrappedStrategy extends Strategy {

		Wrapper wrap() {
			return new Wrapper(this);
		}

	}

	static class OverloadedTask implements Runnable {

		void start(Executor executor) {
			executor.execute(this);
		}

		@Override
		public void run() {
		}

		@DistributedLock(name = "order")
		public void run(String order) {
		}

	}

	static class Unregistered extends Strategy implements Runnable {

		void start(Executor executor, Registry registry) {
			executor.execute(this);
			registry.remove(this);
			Objects.requireNonNull(this);
		}

		@Override
		public void run() {
		}

	}

}
