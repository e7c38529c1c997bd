package io.distributedlock.application.examples;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.distributedlock.LockInspector;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.leader.LeaderElection;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the recipes for a leader with a listener container and with scheduled methods.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class LeaderRecipesTests {

	private static final String LOG_EXAMPLE = "--logging.level.com.example.demo=info";

	private static final String BROKER = "--spring.activemq.broker-url=vm://leader"
			+ "?broker.persistent=false&broker.useJmx=false&broker.useShutdownHook=false";

	private static final String TIMEOUT = "--distributed-lock.command-timeout=5s";

	@Test
	@Example(page = Page.RECIPES, section = "Leader election", classes = "LedgerListener", libraries = "target/jms")
	void onlyTheLeaderConsumesEvenAfterARestart(ExampleProject project, CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.NONE, LOG_EXAMPLE, BROKER, TIMEOUT);
		send(first);
		await().until(() -> output.getOut().contains("Booked an entry"));
		ExampleInstance second = project.start(WebApplicationType.NONE, LOG_EXAMPLE, BROKER, TIMEOUT);
		second.context().stop();
		second.context().start();
		awaitFollower(second);
		assertThat(ReflectionTestUtils.getField(second.context().getBean("ledgerListener"), "container")).isNull();
		first.shutDown();
		send(second);
		await().until(() -> StringUtils.countOccurrencesOf(output.getOut(), "Booked an entry") == 2);
		second.shutDown();
		assertThat(output.getAll()).doesNotContainPattern("(WARN|ERROR).*LeaderElection");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Leader election", classes = "LedgerListener", libraries = "target/jms")
	void resigningLeaderWaitsForASlowMessage(ExampleProject project) {
		ExampleInstance leader = project.start(WebApplicationType.NONE, LOG_EXAMPLE, BROKER, TIMEOUT,
				"--spring.jms.listener.receive-timeout=50ms");
		CompletableFuture<Boolean> working = new CompletableFuture<>();
		CompletableFuture<Boolean> mayFinish = new CompletableFuture<>();
		// The listener of the recipe only logs, so its logger makes it slow.
		AppenderBase<ILoggingEvent> slow = new AppenderBase<>() {

			@Override
			protected void append(ILoggingEvent event) {
				working.complete(true);
				mayFinish.join();
			}

		};
		Logger logger = (Logger) LoggerFactory.getLogger("com.example.demo.LedgerListener");
		slow.start();
		logger.addAppender(slow);
		CompletableFuture<Boolean> released = new CompletableFuture<>();
		try {
			send(leader);
			await().until(working::isDone);
			leader.bean(LeaderElection.class).stop(() -> released.complete(true));
			await().during(Duration.ofMillis(500)).until(() -> !released.isDone());
		}
		finally {
			mayFinish.complete(true);
			logger.detachAppender(slow);
		}
		await().until(released::isDone);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Message listeners", classes = "ShipmentListener", libraries = "target/jms")
	void registeredContainerThatSpringStartsIsReported(ExampleProject project, CapturedOutput output) {
		ConfigurableApplicationContext context = project
			.start(WebApplicationType.NONE, List.of(Election.class), "--spring.jms.listener.auto-startup=false",
					TIMEOUT)
			.context();
		assertThat(output.getOut()).doesNotContain("regardless of the election");
		context.stop();
		context.start();
		assertThat(output.getOut()).contains("JmsListenerEndpointRegistry] regardless of the election 'shipments'");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Leader election", classes = "OutboxJob")
	void scheduledMethodRunsOnTheLeader(ExampleProject project, CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.NONE, TIMEOUT);
		await().until(() -> heldLocks(first) == 1);
		ExampleInstance second = project.start(WebApplicationType.NONE, LOG_EXAMPLE, TIMEOUT);
		awaitFollower(second);
		await().until(() -> output.getOut().contains("Published the outbox"));
		assertThat(heldLocks(second)).isZero();
		first.shutDown();
		int runs = StringUtils.countOccurrencesOf(output.getOut(), "Published the outbox");
		await().until(() -> StringUtils.countOccurrencesOf(output.getOut(), "Published the outbox") > runs);
		assertThat(heldLocks(second)).isOne();
		second.shutDown();
		assertThat(output.getAll()).doesNotContainPattern("(WARN|ERROR).*(LeaderElection|TaskUtils)");
	}

	private static double heldLocks(ExampleInstance instance) {
		return instance.bean(MeterRegistry.class)
			.find("lock.held")
			.tag("lock.name", "outbox")
			.gauges()
			.stream()
			.mapToDouble(Gauge::value)
			.sum();
	}

	// The JMS template is only on the class path of the example.
	private static void send(ExampleInstance instance) {
		Object template = instance.context().getBean("jmsTemplate");
		ReflectionUtils.invokeMethod(
				ReflectionUtils.findMethod(template.getClass(), "convertAndSend", String.class, Object.class), template,
				"ledger", "entry");
	}

	private static void awaitFollower(ExampleInstance instance) {
		await().until(() -> !instance.bean(LockInspector.class).waiting().isEmpty());
		assertThat(instance.bean(LeaderElection.class).isLeader()).isFalse();
	}

	private static ConditionFactory await() {
		return Awaitility.await().atMost(Duration.ofSeconds(30));
	}

	static class Election {

		@Bean
		LeaderElection election(LockTemplate locks) {
			return new LeaderElection(locks, "shipments", (token) -> {
			}, () -> {
			});
		}

	}

}
