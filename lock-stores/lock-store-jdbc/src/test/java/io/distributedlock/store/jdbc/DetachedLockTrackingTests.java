package io.distributedlock.store.jdbc;

import java.util.UUID;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each lock that the store tracks uses memory and makes it poll for forced releases.
 */
class DetachedLockTrackingTests {

	@Test
	void storeTracksLeasesButNotDetachedLocks() {
		try (HikariDataSource pool = Databases.pool("jdbc:h2:mem:" + UUID.randomUUID(), 4)) {
			Databases.initialize(pool);
			JdbcLockStore store = StoreFixture.builder(pool).commandTimeout(StoreFixture.TIMEOUT).build();
			try (LockEngine engine = LockEngine.builder().store(store).commandTimeout(StoreFixture.TIMEOUT).build()) {
				LockRequest document = LockRequest.of("document");
				String token = engine.detachedLocks().acquire(document).token();
				assertThat(engine.detachedLocks().renew(document, token)).isPresent();
				Lease lease = engine.acquire(LockRequest.of("stock"));
				assertThat(store.signals()).extracting("held", InstanceOfAssertFactories.MAP).hasSize(1);
				lease.close();
			}
		}
	}

}
