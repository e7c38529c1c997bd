package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply.Released;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.test.outage.Freezer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What remains of acknowledged commands after PostgreSQL crashes (D7). The background
 * writer of the log is suspended, so the crash loses commits that did not wait for the
 * disk.
 */
@Tag("gate")
class DatabaseCrashTests {

	private static final Duration HOUR = Duration.ofHours(1);

	private static PostgresServer server;

	private static StoreFixture fixture;

	private final LockKey key = LockKey.of("stock", AttemptId.random().toString());

	private final AttemptId holder = AttemptId.random();

	@BeforeAll
	static void start() {
		server = PostgresServer.start((builder) -> builder.setServerConfig("autovacuum", "off"));
		Databases.initialize(server.dataSource());
		fixture = new StoreFixture(StoreFixture.builder(server.dataSource()).listen(false).build());
	}

	@AfterAll
	static void stop() {
		fixture.close();
		server.close();
	}

	@Test
	void aLostReleaseLeavesTheLockHeldAndTokensIncreasing() {
		Granted first = (Granted) acquire(this.holder);
		crashAfter(() -> assertThat(fixture.release(this.key, this.holder)).isInstanceOf(Released.class));
		assertThat(acquire(AttemptId.random())).isInstanceOf(Refused.class);
		assertThat(server.query("UPDATE distributed_lock SET expires_at = 1 WHERE lock_key = '" + this.key.id()
				+ "' RETURNING last_token"))
			.containsExactly(Long.toString(first.firstToken()));
		assertThat(((Granted) acquire(AttemptId.random())).firstToken()).isGreaterThan(first.firstToken());
	}

	@Test
	void theNextAcquisitionMakesAReleaseDurable() {
		AttemptId next = AttemptId.random();
		acquire(this.holder);
		crashAfter(() -> {
			fixture.release(this.key, this.holder);
			assertThat(acquire(next)).isInstanceOf(Granted.class);
		});
		assertThat(fixture.renew(this.key, this.holder)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(fixture.renew(this.key, next)).isEqualTo(RenewReply.RENEWED);
	}

	@Test
	void aReleaseWithAMinimumHoldIsDurable() {
		acquire(this.holder);
		crashAfter(() -> fixture.release(this.key, this.holder, HOUR));
		assertThat(fixture.renew(this.key, this.holder)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(acquire(AttemptId.random())).isInstanceOf(Refused.class);
	}

	@Test
	void aHandoverIsDurable() {
		try (StoreFixture waiter = new StoreFixture(
				StoreFixture.builder(server.dataSource()).listen(false).queueEntryTtl(HOUR).build())) {
			// Only the second handover notifies in the call that commits.
			for (LockKey lock : List.of(LockKey.of("first", this.holder.toString()), this.key)) {
				fixture.acquire(lock, this.holder);
				waiter.enqueue(lock, AttemptId.random());
				if (lock != this.key) {
					fixture.release(lock, this.holder);
				}
			}
			crashAfter(() -> assertThat(fixture.release(this.key, this.holder)).isEqualTo(new Released(true)));
			assertThat(server.query("SELECT instance FROM distributed_lock WHERE lock_state = 'R' AND lock_key = '"
					+ this.key.id() + "'"))
				.containsExactly(waiter.store.instanceId());
		}
	}

	private AcquireReply acquire(AttemptId attempt) {
		return fixture.acquire(this.key, attempt, HOUR, StoreFixture.TIMEOUT, false);
	}

	private static void crashAfter(Runnable commands) {
		String pid = server.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'").get(0);
		Freezer.freeze(ProcessHandle.of(Long.parseLong(pid)).orElseThrow());
		try {
			commands.run();
		}
		finally {
			server.kill();
			server.restart();
		}
	}

}
