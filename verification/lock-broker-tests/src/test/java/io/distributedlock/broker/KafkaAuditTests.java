package io.distributedlock.broker;

import java.util.stream.Stream;

import io.distributedlock.LockException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.CommonDelegatingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.CommonLoggingErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests which Kafka listeners fail startup. No container is started. The tests also
 * notice if Spring Kafka renames a private member that the check reads.
 */
@Tag("all")
class KafkaAuditTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, KafkaAutoConfiguration.class))
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.consumer.group-id=shop",
				"spring.kafka.bootstrap-servers=127.0.0.1:" + FreePorts.reserve())
		.withBean(LockStore.class, () -> InMemoryLockServer.create().connect("shop"))
		.withBean(Shipments.class)
		.withBean(Facade.class);

	@ParameterizedTest
	@ValueSource(classes = { Locked.class, Delegating.class, LazilyDelegating.class, WithTemplate.class,
			WithExpression.class })
	void listenerThatCanFailWithALockExceptionIsRejected(Class<?> listener) {
		assertRejected(this.runner.withBean(listener));
	}

	@Test
	void listenersThatReceiveNoLockExceptionStart() {
		assertStarts(this.runner.withBean(Harmless.class));
		assertStarts(this.runner.withBean(Locked.class).withPropertyValues("distributed-lock.enabled=false"));
	}

	static Stream<CommonErrorHandler> discardingHandlers() {
		return Stream.of(new DefaultErrorHandler(), new DefaultErrorHandler(new FixedBackOff(0, 2)),
				new CommonLoggingErrorHandler(), delegating(ArithmeticException.class));
	}

	@ParameterizedTest
	@MethodSource("discardingHandlers")
	void declaredHandlerThatDiscardsWithoutADelayIsRejected(CommonErrorHandler handler) {
		assertRejected(this.runner.withBean(Locked.class).withBean(CommonErrorHandler.class, () -> handler));
	}

	static Stream<CommonErrorHandler> deliberateHandlers() {
		DefaultErrorHandler function = new DefaultErrorHandler();
		function.setBackOffFunction((_, _) -> new FixedBackOff());
		return Stream.of(patient(), function, delegating(LockException.class),
				new CommonContainerStoppingErrorHandler(),
				new DefaultErrorHandler(new FixedBackOff(0, FixedBackOff.UNLIMITED_ATTEMPTS)),
				new DefaultErrorHandler((record, _) -> record.value()));
	}

	@ParameterizedTest
	@MethodSource("deliberateHandlers")
	void handlerWithADelayOrCodeOfTheApplicationIsAccepted(CommonErrorHandler handler) {
		assertStarts(this.runner.withBean(Locked.class).withBean(CommonErrorHandler.class, () -> handler));
	}

	@ParameterizedTest
	@ValueSource(classes = { Customizer.class, Configurer.class })
	void handlerThatIsSetInCodeIsAccepted(Class<?> configuration) {
		assertStarts(this.runner.withBean(Locked.class).withUserConfiguration(configuration));
	}

	@Test
	void findingJoinsTheReportOfOtherMistakes() {
		this.runner.withBean(Locked.class)
			.withBean(WrongKey.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContainingAll("discard", "#missing"));
	}

	private static void assertRejected(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).getFailure()
			.isInstanceOf(InvalidDistributedLockException.class)
			.hasMessageContaining("discard the record"));
	}

	private static void assertStarts(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).hasNotFailed());
	}

	private static CommonErrorHandler patient() {
		return new DefaultErrorHandler(new FixedBackOff(5000, 120));
	}

	private static CommonErrorHandler delegating(Class<? extends Throwable> type) {
		CommonDelegatingErrorHandler handler = new CommonDelegatingErrorHandler(new DefaultErrorHandler());
		handler.addDelegate(type, patient());
		return handler;
	}

	static class Shipments {

		@DistributedLock(name = "shipment", key = "#id")
		public void update(String id) {
		}

		@DistributedLock(name = "shipment", key = "#id", fallback = "park")
		public void updateOrPark(String id) {
		}

		void park(String id, LockException ex) {
		}

		public void log(String id) {
		}

	}

	record Facade(Shipments shipments) {

		void update(String id) {
			this.shipments.update(id);
		}

	}

	static class Locked {

		@KafkaListener(id = "locked", topics = "shipments")
		@DistributedLock(name = "shipment", key = "#id")
		public void on(String id) {
		}

	}

	static class WithExpression {

		@KafkaListener(topics = "shipments", containerFactory = "#{'kafkaListener' + 'ContainerFactory'}")
		@DistributedLock(name = "shipment", key = "#id")
		public void on(String id) {
		}

	}

	record Delegating(Facade facade) {

		@KafkaListener(topics = "shipments")
		void on(String id) {
			try {
				process(id);
			}
			catch (IllegalArgumentException ex) {
				throw new IllegalStateException(ex);
			}
		}

		private void process(String id) {
			if (id.isEmpty()) {
				process("unknown");
			}
			this.facade.update(id);
		}

	}

	static class LazilyDelegating {

		@Lazy
		@Autowired
		Shipments shipments;

		@KafkaListener(topics = "shipments")
		void on(String id) {
			this.shipments.update(id);
		}

	}

	record WithTemplate(LockTemplate locks) {

		@KafkaListener(topics = "shipments")
		void on(String id) {
			this.locks.execute(LockRequest.of("shipment", id), (_) -> id);
		}

	}

	record Harmless(Shipments shipments) {

		@KafkaListener(topics = "shipments")
		void log(String id) {
			this.shipments.log(id);
		}

		@KafkaListener(topics = "shipments")
		void park(String id) {
			this.shipments.updateOrPark(id);
		}

		@KafkaListener(topics = "shipments")
		void handle(String id) {
			try {
				this.shipments.update(id);
			}
			catch (LockException ex) {
				this.shipments.log(id);
			}
		}

		@KafkaListener(topics = "shipments")
		void submit(String id) {
			Thread.startVirtualThread(() -> this.shipments.update(id));
		}

	}

	static class WrongKey {

		@DistributedLock(name = "wrong", key = "#missing")
		public void run(String id) {
		}

	}

	static class Customizer {

		@Bean
		ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>> customizer() {
			return (container) -> {
				if ("locked".equals(container.getListenerId())) {
					container.setCommonErrorHandler(patient());
				}
			};
		}

	}

	static class Configurer {

		@Bean
		KafkaListenerConfigurer configurer(ConsumerFactory<Object, Object> consumers) {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = new ConcurrentKafkaListenerContainerFactory<>();
			factory.setConsumerFactory(consumers);
			factory.setAutoStartup(false);
			factory.setCommonErrorHandler(patient());
			return (registrar) -> registrar.setContainerFactory(factory);
		}

	}

}
