package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.server.EtcdServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The number of writes that a batch of locks needs.
 */
@Tag("all")
class BatchesOnEtcdTests {

	private static final int LOCKS = 1000;

	/** Nothing is renewed here, and a slow disk takes its time. */
	private static final Duration TTL = Duration.ofSeconds(120);

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	@Test
	void locksOfABatchShareTransactions() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		try (EtcdServer etcd = EtcdServer.start(); StoreFixture jvm = StoreFixture.of(etcd)) {
			List<AcquireCommand> acquires = IntStream.range(0, LOCKS)
				.mapToObj((i) -> new AcquireCommand(LockKey.of("batch", i), AttemptId.random(), TTL, 1, false, TIMEOUT))
				.toList();
			List<ReleaseCommand> releases = acquires.stream()
				.map((command) -> new ReleaseCommand(command.key(), command.attempt(), Duration.ZERO, TIMEOUT))
				.toList();
			jvm.hold(LockKey.of("warm"), TTL);
			assertThat(jvm.store.acquireEach(acquires).stream().map(StoreFixture::get).toList()).hasSize(LOCKS)
				.hasOnlyElementsOfType(Granted.class);
			assertThat(jvm.store.releaseEach(releases).stream().map(StoreFixture::get).toList()).hasSize(LOCKS)
				.containsOnly(new ReleaseReply.Released(false));
			long revision = StoreFixture.get(jvm.client.getKVClient().get(KeyLayout.bytes("any")))
				.getHeader()
				.getRevision();
			assertThat(revision).as("number of writes").isLessThan(LOCKS / 10);
		}
	}

}
