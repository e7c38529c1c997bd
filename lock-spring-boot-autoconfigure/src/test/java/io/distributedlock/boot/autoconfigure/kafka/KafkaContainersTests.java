package io.distributedlock.boot.autoconfigure.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.test.InMemoryLockServer;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import org.springframework.aot.hint.RuntimeHints;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.CommonDelegatingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.CommonLoggingErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.EOSMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.kafka.transaction.KafkaAwareTransactionManager;
import org.springframework.messaging.handler.annotation.support.DefaultMessageHandlerMethodFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.then;
import static org.mockito.Mockito.mock;

/**
 * Calls the error handlers of containers that are not started. The tests also notice if
 * Spring Kafka renames a private field.
 */
class KafkaContainersTests {

	private static final LockKey KEY = LockKey.of("shipment", "1");

	private static final Exception BUSY = new LockNotAcquiredException(KEY, Reason.BUSY, Duration.ZERO, "");

	private static final ConsumerRecord<Object, Object> RECORD = new ConsumerRecord<>("shipments", 0, 7, "k", "v");

	private final KafkaContainers containers = new KafkaContainers(new StaticListableBeanFactory());

	private final Consumer<Object, Object> consumer = mock();

	private final ConcurrentMessageListenerContainer<Object, Object> container = new ConcurrentMessageListenerContainer<>(
			mock(), new ContainerProperties("shipments"));

	@Test
	void onlyContentionAndOutageAreRetried() {
		CommonErrorHandler handler = protect(new CommonDelegatingErrorHandler(new CommonLoggingErrorHandler()));
		assertThat(discards(handler, BUSY)).isFalse();
		assertThat(discards(handler, new ClassCastException().initCause(new LockStoreException(KEY, "Down", null))))
			.isFalse();
		assertThat(discards(handler, new LockNotAcquiredException(KEY, Reason.BUSY, Duration.ZERO, "", null, true)))
			.isTrue();
		Exception circular = new IllegalStateException();
		assertThat(discards(handler, circular.initCause(new IllegalStateException(circular)))).isTrue();
	}

	@Test
	void handlerThatExpressesADecisionIsKept() {
		DefaultErrorHandler skipping = new DefaultErrorHandler();
		skipping.addNotRetryableExceptions(LockNotAcquiredException.class);
		for (CommonErrorHandler handler : List.of(skipping, mock(DefaultErrorHandler.class),
				new DefaultErrorHandler(new FixedBackOff(1000, 3)),
				new DefaultErrorHandler((record, _) -> record.value()))) {
			assertThat(protect(handler)).isSameAs(handler);
		}
	}

	@Test
	void handlerThatRetriesOnlyOtherExceptionsAlsoRetriesContention() {
		DefaultErrorHandler handler = new DefaultErrorHandler();
		handler.defaultFalse();
		handler.addRetryableExceptions(ArithmeticException.class);
		assertThat(discards(protect(handler), BUSY)).isFalse();
	}

	@Test
	@SuppressWarnings("unchecked")
	void attemptsOfAllKindsAreCounted() {
		enableTransactions();
		CommonErrorHandler handler = protect(new DefaultErrorHandler());
		var processor = (RetryingRollbackProcessor<Object, Object>) this.container.getAfterRollbackProcessor();
		for (Exception failure : List.of(BUSY, new IllegalStateException(), BUSY)) {
			discards(handler, failure);
			processor.process(List.of(RECORD), this.consumer, this.container, failure, true, EOSMode.V2);
		}
		TopicPartitionOffset record = new TopicPartitionOffset(RECORD.topic(), RECORD.partition(), RECORD.offset());
		assertThat(handler.deliveryAttempt(record)).isEqualTo(4);
		assertThat(processor.deliveryAttempt(record)).isEqualTo(4);
	}

	@Test
	void containerOfAnEndpointIsUnchangedUntilTheApplicationHasConfiguredIt() {
		var factory = Listeners.kafkaListenerContainerFactory();
		this.containers.postProcessBeforeInitialization(factory, "factory");
		MethodKafkaListenerEndpoint<Object, Object> endpoint = new MethodKafkaListenerEndpoint<>();
		endpoint.setTopics("shipments");
		endpoint.setBean(new Listeners());
		endpoint.setMethod(ClassUtils.getMethod(Listeners.class, "single", String.class));
		endpoint.setMessageHandlerMethodFactory(new DefaultMessageHandlerMethodFactory());
		assertThat(factory.createListenerContainer(endpoint).getCommonErrorHandler()).isNull();
		this.containers.afterSingletonsInstantiated();
		assertThat(discards(factory.createListenerContainer(endpoint).getCommonErrorHandler(), BUSY)).isFalse();
	}

	@Test
	@SuppressWarnings({ "deprecation", "removal" })
	void batchIsDeliveredAgainIfOnlyItsLaterAttemptsFailForALock() {
		CommonErrorHandler handler = protect(new DefaultErrorHandler(new FixedBackOff(0, 1)));
		TopicPartition partition = new TopicPartition("shipments", 0);
		ConsumerRecords<Object, Object> batch = new ConsumerRecords<>(Map.of(partition, List.of(RECORD)));
		ConcurrentMessageListenerContainer<?, ?> running = mock();
		given(running.isRunning()).willReturn(true);
		assertThatRuntimeException()
			.isThrownBy(() -> handler.handleBatch(new IllegalStateException(), batch, this.consumer, running, () -> {
				throw new IllegalStateException(BUSY);
			}))
			.withRootCauseInstanceOf(LockNotAcquiredException.class);
		then(this.consumer).should().seek(partition, RECORD.offset());
	}

	@Test
	void transactionThatIsConfiguredLaterIsRolledBack() {
		CommonErrorHandler handler = protect(null);
		enableTransactions();
		RuntimeException failure = new ClassCastException();
		List<ConsumerRecord<?, ?>> records = List.of(RECORD, new ConsumerRecord<>("shipments", 1, 3, "k", "v"));
		assertThatRuntimeException()
			.isThrownBy(() -> handler.handleRemaining(failure, records, this.consumer, this.container))
			.isSameAs(failure);
		then(this.consumer).should().seek(new TopicPartition("shipments", 1), 3);
		then(this.consumer).shouldHaveNoMoreInteractions();
	}

	@Test
	void attemptsContinueAtALimitedRateForTenTimesTheDurationOfTheRecipe() {
		BackOffExecution delays = ListenerFailures.backOff().start();
		long[] millis = LongStream.generate(delays::nextBackOff).limit(1210).toArray();
		assertThat(LongStream.of(millis).sum()).isGreaterThan(Duration.ofMinutes(100).toMillis());
		assertThat(LongStream.of(millis)).allMatch((delay) -> delay >= 100 && delay <= 5000);
	}

	@Test
	void mockOfAContainerIsIgnored() {
		ConcurrentMessageListenerContainer<?, ?> mock = mock();
		assertThat(this.containers.postProcessBeforeInitialization(mock, "mock")).isSameAs(mock);
	}

	@Test
	void lockedListenerMethodsFailStartup() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
					DistributedLockAspectAutoConfiguration.class))
			.withBean(LockStore.class, () -> InMemoryLockServer.create().connect("shop"))
			.withUserConfiguration(Listeners.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Listeners.single", "Listeners.selected", "discard the record"));
	}

	@Test
	void nativeImageCanReadTheFields() {
		RuntimeHints hints = new RuntimeHints();
		new KafkaField.Hints().registerHints(hints, getClass().getClassLoader());
		assertThat(hints.reflection().typeHints().flatMap((type) -> type.fields())).hasSameSizeAs(KafkaField.values());
	}

	private void enableTransactions() {
		this.container.getContainerProperties()
			.setKafkaAwareTransactionManager(mock(KafkaAwareTransactionManager.class));
	}

	private CommonErrorHandler protect(CommonErrorHandler handler) {
		this.container.setCommonErrorHandler(handler);
		this.containers.postProcessBeforeInitialization(this.container, "container");
		return this.container.getCommonErrorHandler();
	}

	private boolean discards(CommonErrorHandler handler, Throwable failure) {
		return handler.handleOne((Exception) failure, RECORD, this.consumer, this.container);
	}

	@EnableKafka
	@KafkaListener(id = "selected", topics = "shipments")
	static class Listeners {

		@Bean
		static ConcurrentKafkaListenerContainerFactory<Object, Object> kafkaListenerContainerFactory() {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = new ConcurrentKafkaListenerContainerFactory<>();
			ConsumerFactory<Object, Object> consumers = mock();
			factory.setConsumerFactory(consumers);
			factory.setAutoStartup(false);
			return factory;
		}

		@KafkaListener(id = "single", topics = "shipments")
		@DistributedLock(name = "shipment", key = "#id")
		public void single(String id) {
		}

		@KafkaHandler
		@DistributedLock(name = "shipment", key = "#id")
		public void selected(String id) {
		}

	}

}
