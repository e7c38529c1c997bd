package io.distributedlock.broker;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

import io.distributedlock.spring.leader.LeaderElection;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.core.KafkaTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Shuts a leader down during a message that outlasts the container's default timeout,
 * while the container has fetched further messages.
 */
@Tag("all")
class LeaderRecipesTests {

	static final String RABBIT = "RabbitLeader";

	static final String KAFKA = "KafkaLeader";

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final CompletableFuture<Object> slowMessageEnds = new CompletableFuture<>();

	@TempDir
	private Path directory;

	@Test
	void rabbitLeaderHandsOverAfterTheCurrentMessage(@TempDir Path data) throws Exception {
		try (AmqpBroker broker = new AmqpBroker(data); Recipe recipe = new Recipe(RABBIT, this.directory)) {
			Function<String, ConfigurableApplicationContext> start = (name) -> {
				MessageListener ledger = (message) -> book(name, new String(message.getBody(), StandardCharsets.UTF_8));
				return recipe.start(Map.of("ledgerListener", ledger, "queue", new Queue("ledger", false)),
						broker.properties());
			};
			ConfigurableApplicationContext first = start.apply("first");
			ConfigurableApplicationContext second = start.apply("second");
			RabbitTemplate rabbit = second.getBean(RabbitTemplate.class);
			assertHandover(first, second, (entry) -> rabbit.convertAndSend("ledger", entry), Duration.ofSeconds(7));
		}
	}

	@Test
	@SuppressWarnings("unchecked")
	void kafkaLeaderHandsOverAfterTheCurrentRecord(@TempDir Path data) throws Exception {
		try (KafkaBroker broker = new KafkaBroker(data); Recipe recipe = new Recipe(KAFKA, this.directory)) {
			broker.createTopic("ledger");
			Function<String, ConfigurableApplicationContext> start = (name) -> {
				org.springframework.kafka.listener.MessageListener<String, String> ledger = (record) -> book(name,
						record.value());
				return recipe.start(Map.of("ledgerListener", ledger), broker.property());
			};
			ConfigurableApplicationContext first = start.apply("first");
			ConfigurableApplicationContext second = start.apply("second");
			KafkaTemplate<String, String> kafka = second.getBean(KafkaTemplate.class);
			assertHandover(first, second, (entry) -> kafka.send("ledger", entry).join(), Duration.ofSeconds(12));
		}
	}

	private void assertHandover(ConfigurableApplicationContext first, ConfigurableApplicationContext second,
			Consumer<String> send, Duration slowMessage) throws Exception {
		LeaderElection leader = first.getBean(LeaderElection.class);
		LeaderElection follower = second.getBean(LeaderElection.class);
		// The leader rejoins with a backlog, and must start its container again.
		follower.stop();
		await(leader::isLeader);
		leader.stop();
		List.of("slow", "2", "3").forEach(send);
		leader.start();
		try {
			await(() -> this.events.contains("first begins slow"));
			follower.start();
			CompletableFuture<Void> shutdown = CompletableFuture.runAsync(first::close);
			await(() -> !leader.isLeader());
			Awaitility.await()
				.during(slowMessage)
				.atMost(slowMessage.multipliedBy(2))
				.untilAsserted(() -> assertThat(follower.isLeader()).as("The follower leads").isFalse());
			this.slowMessageEnds.complete(true);
			shutdown.get(1, TimeUnit.MINUTES);
		}
		finally {
			this.slowMessageEnds.complete(true);
		}
		await(() -> this.events.stream().anyMatch((event) -> event.endsWith("ends 3")));
		assertThat(this.events).containsExactly("first begins slow", "first ends slow", "second begins 2",
				"second ends 2", "second begins 3", "second ends 3");
	}

	private void book(String instance, String entry) {
		this.events.add(instance + " begins " + entry);
		if (entry.equals("slow")) {
			// Like a JDBC statement, this wait ignores interrupts.
			this.slowMessageEnds.join();
		}
		this.events.add(instance + " ends " + entry);
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
	}

}
