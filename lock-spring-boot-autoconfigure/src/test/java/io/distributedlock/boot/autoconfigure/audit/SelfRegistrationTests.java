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
	@ValueSource(classes = { Subscriber.class, RegisteredStrategy.class, MappedStrategy.class })
	void registrationCausesOneWarningAndDoesNotFailStartup(Class<?> bean, CapturedOutput output) {
		start(bean);
		assertThat(output).containsOnlyOnce("passes 'this'").contains(bean.getSimpleName(), "the lock 'order'");
	}

	@Test
	void otherUsesOfThisCauseNoWarning(CapturedOutput output) {
		start(Unregistered.class);
		assertThat(output).doesNotContain("passes 'this'");
	}

	private static void start(Class<?> bean) {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(bean)
			.run((context) -> assertThat(context).hasNotFailed());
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
