package io.distributedlock.store.etcd;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.testsupport.LongQueue;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule C16: one transaction removes several abandoned queue entries.
 */
@Tag("all")
class RushCostTests {

	@ParameterizedTest
	@ValueSource(ints = { 60, 600 })
	void abandonedEntriesAreRemovedTogether(int count) {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		try (EtcdServer etcd = EtcdServer.start();
				Client client = EtcdLockStore.clientBuilder().endpoints(etcd.endpoint()).build();
				LongQueue<EtcdLockStore> queue = new LongQueue<>(
						EtcdLockStore.builder(client).queueEntryTtl(LongQueue.LIMIT).build(), count)) {
			queue.refresh();
			long before = revision(client);
			queue.abandonAllButLast();
			assertThat(revision(client) - before).isLessThan(20 + count / 20);
		}
	}

	private static long revision(Client client) {
		return client.getKVClient().get(ByteSequence.from(new byte[] { 1 })).join().getHeader().getRevision();
	}

}
