package io.distributedlock.broker;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.testsupport.TestTimes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the locked Kafka listener with an outage, contention, a lost lock and other
 * failures.
 */
@Tag("all")
class KafkaRecipeTests {

	static final String LISTENER = "KafkaShipments";

	/** With these properties, only the back-off delays a retry. */
	private static final String[] NO_WAIT = { "distributed-lock.locks.shipment.wait-time=0s",
			"spring.kafka.consumer.fetch-max-wait=10ms", TestTimes.TIMEOUT_PROPERTY, "distributed-lock.ttl=60s" };

	/** Another test may have left this record in the dead-letter topic. */
	private static final String DUPLICATE = "duplicate";

	private static KafkaBroker broker;

	private final List<String> calls = new CopyOnWriteArrayList<>();

	private volatile Consumer<String> body = (orderId) -> {
	};

	@TempDir
	private Path directory;

	private Recipe recipe;

	private ConfigurableApplicationContext application;

	@BeforeAll
	static void startBroker(@TempDir Path data) throws IOException {
		broker = new KafkaBroker(data);
		broker.createTopic("shipments");
		broker.createTopic("shipments-dlt");
	}

	@AfterAll
	static void stopBroker() {
		broker.close();
	}

	@AfterEach
	void stopApplication() throws IOException {
		logging().resetTurboFilterList();
		if (this.recipe != null) {
			this.recipe.close();
		}
	}

	@Test
	void outageOfOneMinuteLosesNoRecord() throws IOException {
		// The outage is longer than the limit between two polls.
		start(UnaryOperator.identity(), "spring.kafka.consumer.properties.max.poll.interval.ms=30000");
		this.recipe.redis().kill();
		send("1", "2", "3");
		assertNoCallDuring(Duration.ofMinutes(1));
		this.recipe.redis().restart();
		await(() -> this.calls.contains("3"));
		assertThat(this.calls).containsExactly("1", "2", "3");
	}

	@Test
	void contentionIsRetriedAndALaterFailureOfTheMethodKeepsTheDefaultHandling() throws IOException {
		start(UnaryOperator.identity(), NO_WAIT);
		// A single handler would keep the back-off for a superclass of the last
		// exception.
		this.body = (orderId) -> {
			if (orderId.equals("invalid")) {
				throw new RuntimeException("Invalid order");
			}
		};
		Lease lease = acquire("invalid");
		send("invalid", "next");
		assertNoCallDuring(Duration.ofSeconds(3));
		lease.release();
		await(() -> this.calls.contains("next"));
		assertThat(Collections.frequency(this.calls, "invalid")).isEqualTo(10);
	}

	@Test
	void lostLockIsRetriedAfterTheBackOff() throws IOException {
		start(UnaryOperator.identity(), NO_WAIT);
		assertRetryAfterBackOff(() -> {
			Lease lease = LockContext.current().orElseThrow();
			this.application.getBean(LockInspector.class).forceRelease(lease.key(), null, lease.fencingToken());
		});
	}

	@Test
	void wrappedLockExceptionIsRetriedAfterTheBackOff() throws IOException {
		start(UnaryOperator.identity(), NO_WAIT);
		LockTemplate locks = this.application.getBean(LockTemplate.class);
		LockRequest busy = LockRequest.of("shipment", "busy");
		Lease lease = locks.acquireAsync(busy).join();
		Throwable contention = locks.acquireAsync(busy).handle((none, failure) -> failure).join();
		lease.release();
		assertRetryAfterBackOff(() -> {
			throw new CompletionException(contention);
		});
	}

	@Test
	void duplicateIsNotRetried() throws IOException {
		start(UnaryOperator.identity(), NO_WAIT);
		LockTemplate locks = this.application.getBean(LockTemplate.class);
		this.body = (orderId) -> locks.execute(
				LockRequest.of("payment", orderId).withKeepFor(Duration.ofMinutes(1)).withWaitTime(Duration.ZERO),
				(_) -> orderId);
		send(DUPLICATE, DUPLICATE, "next");
		await(() -> this.calls.contains("next"));
		assertThat(this.calls).containsExactly(DUPLICATE, DUPLICATE, "next");
	}

	@Test
	void recordIsPublishedToTheDeadLetterTopicAfterTheLastRetry() throws IOException {
		// The delay of the recipe would take ten minutes.
		start((code) -> code.replace("FixedBackOff(5000,", "FixedBackOff(1,"), NO_WAIT);
		Lease lease = acquire("blocked");
		send("blocked", "next");
		await(() -> this.calls.contains("next"));
		lease.release();
		ConsumerFactory<?, ?> consumers = this.application.getBean(ConsumerFactory.class);
		List<Object> deadLetters = new ArrayList<>();
		try (var consumer = consumers.createConsumer("operator", "")) {
			consumer.subscribe(List.of("shipments-dlt"));
			await(() -> {
				consumer.poll(Duration.ofMillis(100)).forEach((record) -> deadLetters.add(record.value()));
				deadLetters.remove(DUPLICATE);
				return !deadLetters.isEmpty();
			});
		}
		assertThat(deadLetters).containsExactly("blocked");
		assertThat(this.calls).containsExactly("next");
	}

	@Test
	void defaultErrorHandlerFailsStartupWithTheBeanOfTheRecipe() throws IOException {
		String page = Recipe.page();
		String bean = page.substring(page.indexOf("@Bean"), page.indexOf("return handler;"))
			.replaceAll("//.*", "")
			.replaceAll("\\s+", " ");
		assertThat(rejection(KafkaRecipeTests::withoutHandler)).contains("discard the record", bean);
	}

	@Test
	void lockedHandlerMethodOfAListenerClassFailsStartup() throws IOException {
		assertThat(rejection((code) -> withoutHandler(code)
			.replace("@KafkaListener(topics = \"shipments\")", "@org.springframework.kafka.annotation.KafkaHandler")
			.replace("@Configuration", "@Configuration @KafkaListener(topics = \"shipments\")")))
			.contains("discard the record");
	}

	@Test
	void customFactoryThatIgnoresTheHandlerFailsStartupUntilItReceivesIt() throws IOException {
		String factory = """
				@Bean static org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory<Object, Object> custom(
						org.springframework.kafka.core.ConsumerFactory<Object, Object> consumers, CommonErrorHandler errors) {
					var factory = new org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory<Object, Object>();
					factory.setConsumerFactory(consumers); %s return factory;
				}
				@KafkaListener(containerFactory = "custom",\s""";
		assertThat(rejection((code) -> code.replace("@KafkaListener(", factory.formatted(""))))
			.contains("KafkaShipments.update");
		start((code) -> code.replace("@KafkaListener(", factory.formatted("factory.setCommonErrorHandler(errors);")),
				NO_WAIT);
	}

	@Test
	void transactionalContainerStartsWithTheSuggestedProcessor() throws IOException {
		String transactions = "spring.kafka.producer.transaction-id-prefix=tx-";
		String bean = rejection(KafkaRecipeTests::withoutHandler, transactions).replaceAll("(?s).*(@Bean .*; }).*",
				"$1");
		this.recipe = new Recipe(LISTENER, this.directory,
				(code) -> withoutHandler(code).replace("@KafkaListener(", bean + " @KafkaListener("));
		assertThat(
				this.recipe.start(Map.of(), broker.property(), transactions, "spring.kafka.listener.auto-startup=false")
					.containsBean("kafkaRollbackProcessor"))
			.isTrue();
	}

	@Test
	void listenerWhoseFallbackHandlesAllLockExceptionsNeedsNoHandler() throws IOException {
		start((code) -> withoutHandler(code)
			.replace("@KafkaListener(", "void park(String orderId, LockException ex) {} @KafkaListener(")
			.replace("\"#orderId\"", "\"#orderId\", fallback = \"park\""), NO_WAIT);
		assertThat(this.application.containsBean("kafkaErrorHandler")).isFalse();
	}

	private static String withoutHandler(String code) {
		return code.replace("@Bean", "");
	}

	private String rejection(UnaryOperator<String> edit, String... properties) throws IOException {
		try (Recipe rejected = new Recipe(LISTENER, this.directory, edit)) {
			String[] all = Stream.concat(Stream.of(broker.property()), Stream.of(properties)).toArray(String[]::new);
			return assertThatExceptionOfType(InvalidDistributedLockException.class)
				.isThrownBy(() -> rejected.start(Map.of(), all))
				.actual()
				.getMessage();
		}
	}

	private void assertRetryAfterBackOff(Runnable firstCall) {
		List<Long> times = new CopyOnWriteArrayList<>();
		this.body = (orderId) -> {
			times.add(System.nanoTime());
			if (times.size() == 1) {
				firstCall.run();
			}
		};
		send("1", "next");
		await(() -> this.calls.contains("next"));
		assertThat(this.calls).containsExactly("1", "1", "next");
		assertThat(Duration.ofNanos(times.get(1) - times.get(0))).isGreaterThan(Duration.ofSeconds(4));
	}

	private void start(UnaryOperator<String> edit, String... properties) throws IOException {
		this.recipe = new Recipe(LISTENER, this.directory, edit);
		List<String> all = new ArrayList<>(List.of(properties));
		all.add(broker.property());
		this.application = this.recipe.start(Map.of(), all.toArray(String[]::new));
		logging().addTurboFilter(new MethodBody());
		// The test begins when the consumer has joined its group and released its lock.
		send("ready");
		await(() -> this.calls.contains("ready"));
		acquire("ready").release();
		this.calls.clear();
	}

	@SuppressWarnings("unchecked")
	private void send(String... orderIds) {
		KafkaTemplate<String, String> kafka = this.application.getBean(KafkaTemplate.class);
		for (String orderId : orderIds) {
			kafka.send("shipments", orderId).join();
		}
	}

	private Lease acquire(String orderId) {
		return this.application.getBean(LockTemplate.class)
			.acquire(LockRequest.of("shipment", orderId).withWaitTime(TestTimes.TIMEOUT));
	}

	private void assertNoCallDuring(Duration period) {
		Awaitility.await().during(period).atMost(period.plus(TestTimes.TIMEOUT)).until(this.calls::isEmpty);
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(90)).until(condition);
	}

	private static LoggerContext logging() {
		return (LoggerContext) LoggerFactory.getILoggerFactory();
	}

	/**
	 * Runs inside the listener's log statement, so the recipe needs no change.
	 */
	private final class MethodBody extends TurboFilter {

		@Override
		public FilterReply decide(Marker marker, Logger logger, Level level, String format, Object[] arguments,
				Throwable failure) {
			if (logger.getName().endsWith(LISTENER) && arguments != null) {
				String orderId = (String) arguments[0];
				KafkaRecipeTests.this.calls.add(orderId);
				KafkaRecipeTests.this.body.accept(orderId);
			}
			return FilterReply.NEUTRAL;
		}

	}

}
