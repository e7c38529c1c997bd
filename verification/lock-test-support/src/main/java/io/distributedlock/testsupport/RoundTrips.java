package io.distributedlock.testsupport;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.MultiLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The round trips on the wire of an uncontended cycle.
 *
 * @param acquire those of the acquisition
 * @param renew those of the renewal
 * @param release those of the release
 */
public record RoundTrips(int acquire, int renew, int release) {

	private static final int CYCLES = 15;

	private static final Duration TTL = Duration.ofMinutes(1);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/**
	 * Returns the median of several cycles, which excludes the setup and validation of
	 * connections.
	 * @param proxy the proxy between the store and its server
	 * @param store the store
	 * @param keys the number of locks that each command contains
	 * @param reuseKeys whether all cycles use the same keys
	 * @return the round trips
	 */
	public static RoundTrips count(TcpProxy proxy, MultiLockStore store, int keys, boolean reuseKeys) {
		String name = AttemptId.random().toString();
		int[][] counts = new int[3][CYCLES];
		for (int cycle = 0; cycle < CYCLES; cycle++) {
			List<AcquireCommand> acquisitions = new ArrayList<>();
			List<RenewCommand> renewals = new ArrayList<>();
			List<ReleaseCommand> releases = new ArrayList<>();
			for (int i = 0; i < keys; i++) {
				LockKey key = LockKey.of("cycle", name, reuseKeys ? 0 : cycle, i);
				AttemptId attempt = AttemptId.random();
				acquisitions.add(new AcquireCommand(key, attempt, TTL, 1, false, TIMEOUT));
				renewals.add(new RenewCommand(key, attempt, TTL, TIMEOUT));
				releases.add(new ReleaseCommand(key, attempt, Duration.ZERO, TIMEOUT));
			}
			counts[0][cycle] = during(proxy, () -> assertThat(store.acquireEach(acquisitions))
				.allMatch((reply) -> AbstractStoreFixture.get(reply) instanceof AcquireReply.Granted));
			counts[1][cycle] = during(proxy,
					() -> assertThat(AbstractStoreFixture.get(store.renew(renewals))).containsOnly(RenewReply.RENEWED));
			counts[2][cycle] = during(proxy, () -> assertThat(store.releaseEach(releases))
				.allMatch((reply) -> AbstractStoreFixture.get(reply) instanceof ReleaseReply.Released));
		}
		Arrays.stream(counts).forEach(Arrays::sort);
		return new RoundTrips(counts[0][CYCLES / 2], counts[1][CYCLES / 2], counts[2][CYCLES / 2]);
	}

	private static int during(TcpProxy proxy, Runnable command) {
		int before = proxy.roundTrips();
		command.run();
		return proxy.roundTrips() - before;
	}

}
