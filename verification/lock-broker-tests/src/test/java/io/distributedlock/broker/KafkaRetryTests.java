package io.distributedlock.broker;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.test.InMemoryLockServer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs listeners that have Spring Kafka's default error handling, and that reach a lock
 * on a path that startup does not examine.
 */
@Tag("all")
class KafkaRetryTests {

	/** The default error handling discards a record after this number of attempts. */
	private static final int ATTEMPTS = 10;

	private static final List<String> TOPICS = List.of("service", "event", "future", "batch", "indexed", "bean", "late",
			"transaction", "failing", "duplicate", "duplicates");

	private static KafkaBroker broker;

	private final Shipments shipments = new Shipments();

	private final Attempts attempts = new Attempts();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, KafkaAutoConfiguration.class))
		.withPropertyValues(broker.property(), "spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.consumer.fetch-max-wait=10ms")
		.withBean(LockStore.class, () -> InMemoryLockServer.create().connect("shop"))
		.withBean(Shipments.class, () -> this.shipments)
		.withBean(Attempts.class, () -> this.attempts);

	@BeforeAll
	static void startBroker(@TempDir Path data) throws IOException {
		broker = new KafkaBroker(data);
		TOPICS.forEach(broker::createTopic);
	}

	@AfterAll
	static void stopBroker() {
		broker.close();
	}

	@Test
	void recordsWaitForABusyLockOnEveryPath() {
		this.runner.withUserConfiguration(Paths.class).run((context) -> {
			MessageListenerContainer late = context.getBean(ConcurrentKafkaListenerContainerFactory.class)
				.createContainer("late");
			late.getContainerProperties().setGroupId("late");
			late.setupMessageListener(context.getBean(Paths.class).listener());
			assertRecordsWait(context, late, "service", "event", "future", "batch", "indexed", "bean", "late");
		});
	}

	@Test
	void recordWaitsForABusyLockInAContainerWithTransactions() {
		this.runner.withPropertyValues("spring.kafka.producer.transaction-id-prefix=tx-")
			.withBean(Transactional.class)
			.run((context) -> assertRecordsWait(context, container(context, "transaction"), "transaction"));
	}

	private void assertRecordsWait(ApplicationContext context, MessageListenerContainer manual, String... topics) {
		try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("shipment"))) {
			manual.start();
			for (String topic : topics) {
				send(topic, topic, topic + " next");
			}
			for (String topic : topics) {
				await(() -> this.attempts.of(topic) > ATTEMPTS + 1);
			}
			lease.release();
			for (String topic : topics) {
				await(() -> this.shipments.done.containsAll(List.of(topic, topic + " next")));
			}
		}
		finally {
			manual.stop();
		}
	}

	@Test
	void duplicatesAndOtherFailuresKeepTheDefaultHandling() {
		send("failing", "invalid", "valid");
		send("duplicate", "1", "1", "2");
		this.runner.withBean(Defaults.class).run((_) -> {
			await(() -> this.shipments.done.containsAll(List.of("valid", "2")));
			assertThat(this.shipments.done).containsExactlyInAnyOrder("valid", "1", "2");
			assertThat(this.attempts.of("invalid")).isEqualTo(ATTEMPTS);
		});
	}

	@Test
	void duplicateInABatchStopsTheListenerAndTheRemedyWorks() {
		send("duplicates", "1", "1", "2");
		this.runner.withBean(Duplicates.class).run((context) -> {
			await(() -> !container(context, "duplicates").isRunning());
			assertThat(this.shipments.done).containsExactly("1");
		});
		this.shipments.done.clear();
		this.runner.withBean(CaughtDuplicates.class).run((_) -> {
			await(() -> this.shipments.done.contains("2"));
			assertThat(this.shipments.done).containsExactly("1", "2");
		});
	}

	private static MessageListenerContainer container(ApplicationContext context, String id) {
		return context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer(id);
	}

	private static void send(String topic, String... values) {
		try (var producer = new KafkaProducer<>(
				Map.<String, Object>of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, broker.address()),
				new StringSerializer(), new StringSerializer())) {
			for (String value : values) {
				producer.send(new ProducerRecord<>(topic, value));
			}
		}
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(90)).until(condition);
	}

	static class Attempts {

		private final Queue<String> values = new ConcurrentLinkedQueue<>();

		String add(String value) {
			this.values.add(value);
			return value;
		}

		int of(String value) {
			return Collections.frequency(this.values, value);
		}

	}

	static class Shipments {

		private final Queue<String> done = new ConcurrentLinkedQueue<>();

		@EventListener
		@DistributedLock(name = "shipment", waitTime = "10ms")
		public void update(String id) {
			this.done.add(id);
		}

		@DistributedLock(name = "payment", key = "#id", keepFor = "1h", waitTime = "0s")
		public void pay(String id) {
			this.done.add(id);
		}

	}

	record Paths(Shipments shipments, Attempts attempts, ApplicationEventPublisher events) {

		@KafkaListener(id = "service", topics = "service")
		void service(String id) {
			this.shipments.update(this.attempts.add(id));
		}

		@KafkaListener(id = "event", topics = "event")
		void event(String id) {
			this.events.publishEvent(this.attempts.add(id));
		}

		@KafkaListener(id = "future", topics = "future")
		void future(String id) {
			CompletableFuture.runAsync(() -> service(id)).join();
		}

		@KafkaListener(id = "batch", topics = "batch", batch = "true")
		void batch(List<String> ids) {
			ids.forEach(this::service);
		}

		@KafkaListener(id = "indexed", topics = "indexed", batch = "true")
		void indexed(List<String> ids) {
			for (String id : ids) {
				try {
					service(id);
				}
				catch (RuntimeException ex) {
					throw new BatchListenerFailedException("Failed", ex, ids.indexOf(id));
				}
			}
		}

		@Bean
		KafkaMessageListenerContainer<String, String> container(ConsumerFactory<String, String> consumers) {
			ContainerProperties properties = new ContainerProperties("bean");
			properties.setGroupId("bean");
			properties.setMessageListener(listener());
			return new KafkaMessageListenerContainer<>(consumers, properties);
		}

		MessageListener<String, String> listener() {
			return (record) -> service(record.value());
		}

	}

	record Transactional(Shipments shipments, Attempts attempts) {

		@KafkaListener(id = "transaction", topics = "transaction", autoStartup = "false")
		void update(String id) {
			this.shipments.update(this.attempts.add(id));
		}

	}

	record Defaults(Shipments shipments, Attempts attempts) {

		@KafkaListener(id = "failing", topics = "failing")
		void update(String id) {
			if (this.attempts.add(id).equals("invalid")) {
				throw new IllegalArgumentException("Invalid shipment");
			}
			this.shipments.update(id);
		}

		@KafkaListener(id = "duplicate", topics = "duplicate")
		void pay(String id) {
			this.shipments.pay(id);
		}

	}

	record Duplicates(Shipments shipments) {

		@KafkaListener(id = "duplicates", topics = "duplicates", batch = "true")
		void pay(List<String> ids) {
			ids.forEach(this.shipments::pay);
		}

	}

	record CaughtDuplicates(Shipments shipments) {

		@KafkaListener(id = "duplicates", topics = "duplicates", batch = "true")
		void pay(List<String> ids) {
			for (int i = 0; i < ids.size(); i++) {
				try {
					this.shipments.pay(ids.get(i));
				}
				catch (RuntimeException ex) {
					throw new BatchListenerFailedException(ex.getMessage(), ex, i);
				}
			}
		}

	}

}
