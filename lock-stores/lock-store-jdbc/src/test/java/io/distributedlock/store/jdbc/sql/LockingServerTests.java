package io.distributedlock.store.jdbc.sql;

import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LockingServer}.
 */
class LockingServerTests {

	private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

	private final LockingServer server = new LockingServer();

	@Test
	void onlyTheServerOfTheLatestTransactionIsCurrent() {
		assertThat(this.server.isCurrent("first:3306", 0)).isFalse();
		this.server.observe("first:3306", 0);
		this.server.observe("second:3306", 1);
		assertThat(this.server.isCurrent("first:3306", 2)).isFalse();
		assertThat(this.server.isCurrent("second:3306", 2)).isTrue();
	}

	@Test
	void serverIsConfirmedAgainAfterAMinute() {
		this.server.observe("first:3306", 0);
		assertThat(this.server.isCurrent("first:3306", MINUTE - 1)).isTrue();
		assertThat(this.server.isCurrent("first:3306", MINUTE)).isFalse();
		assertThat(this.server.isCurrent(null, MINUTE)).isTrue();
	}

}
