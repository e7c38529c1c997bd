package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.jdbc.server.PostgresServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A PostgreSQL whose disk takes 100 ms for a commit, the longest that it can be set to.
 * From the beginning of its commit to the end, a transaction that notifies keeps out all
 * others that do, on the whole server.
 */
@Tag("all")
class SlowDiskTests {

	private static final int KEYS = 3;

	/**
	 * Transactions that keep others from notifying, and wait for the disk with a lock's
	 * row.
	 */
	private static final String BARRIERS = "SELECT n.pid FROM pg_locks n JOIN pg_locks r USING (pid)"
			+ " WHERE n.locktype = 'object' AND n.classid = 'pg_database'::regclass AND n.objid = 0"
			+ " AND n.mode = 'AccessExclusiveLock' AND n.granted AND r.mode = 'RowExclusiveLock'"
			+ " AND r.relation = 'distributed_lock'::regclass";

	@Test
	void nobodyWhoWantsToNotifyWaitsForTheCommitOfALock() {
		try (PostgresServer server = PostgresServer.start(); HikariDataSource pool = Databases.pool(server.url(), 10)) {
			Databases.initialize(pool);
			server.query("ALTER SYSTEM SET commit_delay = 100000");
			server.query("ALTER SYSTEM SET commit_siblings = 0");
			server.query("SELECT pg_reload_conf()");
			try (StoreFixture holder = patient(pool); StoreFixture waiter = patient(pool)) {
				List<String> barriers = new ArrayList<>();
				for (int i = 0; i < KEYS; i++) {
					LockKey key = LockKey.of("stock", i);
					AttemptId held = AttemptId.random();
					AttemptId waiting = AttemptId.random();
					holder.acquire(key, held);
					assertThat(waiter.enqueue(key, waiting)).isInstanceOf(Refused.class);
					CompletableFuture<ReleaseReply> release = holder.store
						.release(new ReleaseCommand(key, held, Duration.ZERO, StoreFixture.TIMEOUT))
						.toCompletableFuture();
					while (!release.isDone()) {
						barriers.addAll(server.query(BARRIERS));
					}
					await().until(() -> waiter.reserved.contains(waiting));
				}
				assertThat(barriers).isEmpty();
			}
		}
	}

	/**
	 * Returns a store that has time to begin listening, and whose waiter keeps its place
	 * without asking again.
	 */
	private static StoreFixture patient(HikariDataSource pool) {
		return new StoreFixture(StoreFixture.builder(pool)
			.queueEntryTtl(Duration.ofMinutes(1))
			.commandTimeout(StoreFixture.TIMEOUT)
			.build());
	}

}
