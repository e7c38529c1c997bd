package io.distributedlock.boot.autoconfigure.audit;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.LockContext;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.testsupport.QueueListener;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.annotation.RedisListener;
import org.springframework.integration.annotation.InboundChannelAdapter;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.messaging.support.GenericMessage;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests message listeners in circular references, and methods that only resemble them.
 */
@Tag("gate")
class ListenerCycleTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner().withAllowCircularReferences(true);

	@ParameterizedTest
	@ValueSource(classes = { Direct.class, Repeated.class, Composed.class, AlsoForEvents.class, Polled.class,
			Activator.class, OfALibrary.class })
	void listenerIsRejected(Class<?> listener) {
		this.runner.withBean(listener)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("circular reference",
					"onMessage"));
	}

	@Test
	void endpointIsLockedWithTheRemedy() {
		this.runner.withUserConfiguration(Integration.class)
			.withBean(LazyActivator.class)
			.run((context) -> assertThat(send(context)).containsExactly(true));
	}

	@Test
	void handlerThatAFlowCallsIsLocked() {
		this.runner.withUserConfiguration(Integration.class, Flow.class)
			.withBean(Handler.class)
			.run((context) -> assertThat(send(context)).containsExactly(true));
	}

	@Test
	void methodWithAnnotationsOfTheApplicationIsLocked() {
		this.runner.withBean(Audited.class).run((context) -> {
			Audited bean = context.getBean(Audited.class);
			bean.onMessage("order");
			assertThat(bean.locked()).containsExactly(true);
		});
	}

	private static List<Boolean> send(ApplicationContext context) {
		context.getBean("orders", MessageChannel.class).send(new GenericMessage<>("order"));
		return context.getBean(InACycle.class).locked();
	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface AuditListener {

	}

	@MessageMapping
	@Retention(RetentionPolicy.RUNTIME)
	@interface CommandListener {

	}

	@RedisListener("orders")
	@Retention(RetentionPolicy.RUNTIME)
	@interface OnOrder {

	}

	abstract static class InACycle {

		private final List<Boolean> locked = new CopyOnWriteArrayList<>();

		@Autowired
		void setSelf(InACycle self) {
		}

		List<Boolean> locked() {
			return this.locked;
		}

		void handle() {
			this.locked.add(LockContext.current().isPresent());
		}

	}

	static class Direct extends InACycle {

		@RedisListener("orders")
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
		}

	}

	static class OfALibrary extends InACycle {

		@QueueListener
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
		}

	}

	static class Repeated extends InACycle {

		@RedisListener("orders")
		@RedisListener("returns")
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
		}

	}

	static class Composed extends InACycle {

		@OnOrder
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
		}

	}

	static class AlsoForEvents extends InACycle {

		@EventListener
		@RedisListener("orders")
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
		}

	}

	static class Polled extends InACycle {

		@InboundChannelAdapter("orders")
		@DistributedLock(name = "orders")
		public String onMessage() {
			return "order";
		}

	}

	static class Audited extends InACycle {

		@AuditListener
		@CommandListener
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
			handle();
		}

	}

	static class Activator extends InACycle {

		@ServiceActivator(inputChannel = "orders")
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
			handle();
		}

	}

	static class LazyActivator extends Activator {

		@Override
		@Autowired
		void setSelf(@Lazy InACycle self) {
		}

	}

	static class Handler extends InACycle {

		@ServiceActivator
		@DistributedLock(name = "orders")
		public void onMessage(String message) {
			handle();
		}

	}

	static class Flow {

		@Bean
		static IntegrationFlow flow(Handler handler) {
			return IntegrationFlow.from("orders").handle(handler).get();
		}

	}

	@EnableIntegration
	static class Integration {

	}

}
