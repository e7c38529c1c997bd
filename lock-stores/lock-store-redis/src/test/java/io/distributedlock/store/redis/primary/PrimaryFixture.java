package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.List;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.slf4j.LoggerFactory;

/**
 * A Cluster without servers, and the log of this package.
 */
abstract class PrimaryFixture {

	static final RedisDialect DIALECT = RedisDialect.common(new KeyLayout("lock:", true));

	static final ReplicaRule ONLINE = new ReplicaRule(ReplicaRule.ONLINE, Duration.ofMillis(400));

	/** The client time in nanoseconds. */
	static final long NOW = Duration.ofMinutes(1).toNanos();

	/** The server time in microseconds. */
	static final long TIME = 1_800_000_000_000_000L;

	final ScriptedTransport transport = new ScriptedTransport();

	final PrimaryTracker sentinels = new PrimaryTracker();

	private final Thread thread = Thread.currentThread();

	private final Logger logger = (Logger) LoggerFactory.getLogger(PrimaryFixture.class.getPackageName());

	private final ListAppender<ILoggingEvent> events = new ListAppender<>() {

		@Override
		protected void append(ILoggingEvent event) {
			// The probes of earlier tests time out on another thread.
			if (Thread.currentThread() == PrimaryFixture.this.thread) {
				super.append(event);
			}
		}

	};

	@BeforeEach
	void captureLog() {
		this.events.start();
		this.logger.addAppender(this.events);
		this.logger.setLevel(Level.INFO);
		this.logger.setAdditive(false);
	}

	@AfterEach
	void restoreLog() {
		this.logger.setAdditive(true);
		this.logger.setLevel(null);
		this.logger.detachAppender(this.events);
	}

	List<String> log() {
		return this.events.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
	}

	Replication replication(ReplicaRule rule) {
		return new Replication(rule, this.transport, DIALECT, this.sentinels, null);
	}

	static ServerReport report(String id, int replicas) {
		return new ServerReport(TIME, 0, id, replicas, "", "");
	}

	static Primary primary(int replicas) {
		Primary primary = new Primary(report("a", replicas));
		primary.reported(report("a", replicas), NOW, NOW);
		return primary;
	}

	/** Lets the next probe begin without the usual interval. */
	static void makeProbeDue(Primary primary) {
		primary.claimProbe(System.nanoTime() + Duration.ofHours(1).toNanos(), Duration.ofHours(-1));
	}

}
