package io.distributedlock.boot.autoconfigure.observation;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.logging.LockLog;
import io.distributedlock.boot.autoconfigure.logging.LockLoggingAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.metrics.LockMetricsAutoConfiguration;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.tracing.test.simple.SimpleTracer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests where an application reports the holder that an acquisition waited for.
 */
@Tag("all")
class HolderOfAWaitTests {

	private final LockOwner owner = LockOwner.create("slow-import");

	private final String holder = this.owner + " of this instance";

	private final Logger logger = (Logger) LoggerFactory.getLogger(LockLog.class);

	private final Level level = this.logger.getLevel();

	private final ListAppender<ILoggingEvent> log = new ListAppender<>();

	private final SimpleTracer tracer = new SimpleTracer();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, LockLoggingAutoConfiguration.class,
				LockObservationAutoConfiguration.class, LockMetricsAutoConfiguration.class,
				ObservationAutoConfiguration.class, MetricsAutoConfiguration.class))
		.withBean(SimpleTracer.class, () -> this.tracer)
		.withBean(SimpleMeterRegistry.class)
		.withPropertyValues("distributed-lock.store=memory");

	@BeforeEach
	void captureLog() {
		this.logger.setLevel(Level.DEBUG);
		this.log.start();
		this.logger.addAppender(this.log);
	}

	@AfterEach
	void restoreLog() {
		this.logger.detachAppender(this.log);
		this.logger.setLevel(this.level);
	}

	@Test
	void spanNamesTheHolderOnlyAfterAWait() {
		this.runner.run((context) -> contend(context.getBean(LockTemplate.class)));
		assertThat(this.tracer.getSpans()).filteredOn((span) -> "lock.acquire stock".equals(span.getName()))
			.extracting((span) -> span.getTags().get("lock.holder"))
			.containsExactly(null, this.holder);
	}

	@Test
	void debugLineNamesTheHolderOnlyAfterAWait() {
		this.runner.run((context) -> contend(context.getBean(LockTemplate.class)));
		assertThat(this.log.list).filteredOn((event) -> event.getFormattedMessage().contains("acquired after"))
			.satisfiesExactly((first) -> assertThat(first.getFormattedMessage()).endsWith("by " + this.owner),
					(second) -> {
						assertThat(second.getFormattedMessage()).endsWith(", which waited for " + this.holder);
						assertThat(second.getKeyValuePairs()).contains(new KeyValuePair("lock.holder", this.holder));
					});
	}

	@Test
	void noMetricHasTheHolderAsATag() {
		this.runner.run((context) -> {
			contend(context.getBean(LockTemplate.class));
			MeterRegistry registry = context.getBean(MeterRegistry.class);
			assertThat(registry.get("lock.acquire").tag("outcome", "acquired").timer().count()).isEqualTo(2);
			assertThat(registry.getMeters()).flatExtracting((meter) -> meter.getId().getTags())
				.noneMatch((tag) -> tag.getKey().contains("holder") || tag.getValue().contains("slow-import"));
		});
	}

	private void contend(LockTemplate locks) throws Exception {
		LockRequest stock = LockRequest.of("stock", 42).withWaitTime(Duration.ofMinutes(1));
		Lease held = locks.acquire(stock.withOwner(this.owner));
		CompletableFuture<Lease> waiting = locks.acquireAsync(stock);
		held.close();
		waiting.get(1, TimeUnit.MINUTES).close();
	}

}
