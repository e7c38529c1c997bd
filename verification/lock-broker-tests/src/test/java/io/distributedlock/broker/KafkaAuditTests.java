package io.distributedlock.broker;

import java.util.stream.Stream;

import io.distributedlock.LockException;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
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
 * Tests which Kafka listeners fail startup. No container is started.
 */
@Tag("all")
class KafkaAuditTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, KafkaAutoConfiguration.class))
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.consumer.group-id=shop",
				"spring.kafka.bootstrap-servers=127.0.0.1:" + FreePorts.reserve())
		.withBean(LockStore.class, () -> InMemoryLockServer.create().connect("shop"))
		.withBean(Shipments.class);

	@ParameterizedTest
	@ValueSource(classes = { Locked.class, WithExpression.class, Inheriting.class })
	void lockedListenerMethodIsRejected(Class<?> listener) {
		assertRejected(this.runner.withBean(listener));
	}

	@Test
	void remedyForAnAsynchronousListenerMakesItSynchronous() {
		this.runner.withBean(Asynchronous.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Make the listener synchronous"));
	}

	@Test
	void otherListenersStart() {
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

	static class Asynchronous {

		@KafkaListener(topics = "shipments")
		@DistributedLock(name = "shipment", key = "#id")
		public Mono<Void> on(String id) {
			return Mono.empty();
		}

	}

	static class Inheriting extends Locked {

	}

	static class Harmless {

		@Autowired
		Shipments shipments;

		@KafkaListener(topics = "shipments")
		public void delegate(String id) {
			this.shipments.update(id);
		}

		@KafkaListener(topics = "shipments")
		@DistributedLock(name = "shipment", key = "#id", fallback = "park")
		public void updateOrPark(String id) {
		}

		void park(String id, LockException ex) {
		}

		@KafkaListener(topics = "shipments")
		@DistributedLock(name = "refresh", key = "#id", onFailure = OnFailure.SKIP)
		public void updateOrSkip(String id) {
		}

		@KafkaListener(topics = "shipments")
		@DistributedLock(name = "payment", key = "#id", keepFor = "1m")
		public void once(String id) {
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
