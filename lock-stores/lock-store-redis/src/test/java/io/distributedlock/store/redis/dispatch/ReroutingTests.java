package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;

import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.primary.TestPrimaries;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ReroutingTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private final ScriptedTransport cluster = new ScriptedTransport() {

		@Override
		public boolean cluster() {
			return true;
		}

	};

	private final Primaries primaries = TestPrimaries.unverified(this.cluster,
			RedisDialect.common(new KeyLayout("lock:", true)));

	private final Rerouting rerouting = new Rerouting(this.primaries, this.cluster);

	private final StubOperation operation = new StubOperation(LockScript.LEASE, true);

	/** A call in bucket 0 that has a timeout of one second. */
	private final Call call = new Call(List.of(this.operation), this.operation.deadline() - SECOND, () -> {
	});

	@Test
	void clusterRepeatsOnlyCallsThatHaveNotReachedTheirPrimary() {
		assertThat(RedisErrors.values()).filteredOn((error) -> this.rerouting.repeats(this.call, error, 0))
			.containsExactlyInAnyOrder(RedisErrors.TRYAGAIN, RedisErrors.MOVED, RedisErrors.CLUSTERDOWN,
					RedisErrors.REJECTED, RedisErrors.UNREACHABLE);
	}

	@Test
	void otherClientsRepeatOnlyCallsForAMigratingSlot() {
		Rerouting single = new Rerouting(this.primaries, new ScriptedTransport());
		assertThat(RedisErrors.values()).filteredOn((error) -> single.repeats(this.call, error, 0))
			.containsExactly(RedisErrors.TRYAGAIN);
	}

	@Test
	void shardThatKeepsFailingIsNotAwaitedUntilItReplies() {
		this.primaries.reported(0, new ServerReport(1, 0, "a", 0, "", ""), 0, 0);
		this.primaries.reported(1, new ServerReport(1, 0, "b", 0, "", ""), 0, 0);
		assertThat(repeatsAt(0)).isTrue();
		assertThat(repeatsAt(SECOND)).isTrue();
		this.rerouting.replied(1);
		assertThat(repeatsAt(SECOND + 1)).isFalse();
		this.rerouting.replied(0);
		assertThat(repeatsAt(SECOND + 2)).isTrue();
	}

	@Test
	void repliesForOtherUnknownBucketsDoNotHideAFailingShard() {
		assertThat(repeatsAt(0)).isTrue();
		assertThat(repeatsAt(SECOND)).isTrue();
		this.rerouting.replied(1);
		assertThat(repeatsAt(SECOND + 1)).isFalse();
	}

	@Test
	void failureAfterAPeriodWithoutCallsIsRepeated() {
		assertThat(repeatsAt(0)).isTrue();
		assertThat(repeatsAt(2 * SECOND)).isTrue();
	}

	private boolean repeatsAt(long now) {
		return this.rerouting.repeats(this.call, RedisErrors.REJECTED, now);
	}

}
