package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import io.etcd.jetcd.Client;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.testsupport.AbstractStoreFixture;

/**
 * A store with short calls for tests, and a memory of the signals it got.
 */
final class StoreFixture extends AbstractStoreFixture<EtcdLockStore> {

	final Client client;

	final EtcdLockStore store = store();

	final List<AttemptId> reserved = reserved();

	final List<AttemptId> revoked = revoked();

	final AtomicInteger resumed = resumed();

	StoreFixture(Client client, String server) {
		this(client, EtcdLockStore.builder(client).endpoints(List.of(server)));
	}

	private StoreFixture(Client client, EtcdLockStore.Builder builder) {
		super(builder.instanceId(nextInstanceId()).build());
		this.client = client;
	}

	static StoreFixture of(EtcdServer server) {
		return new StoreFixture(EtcdLockStore.clientBuilder().endpoints(server.endpoint()).build(), server.endpoint());
	}

	/**
	 * A store whose queue entries and reservations last for the given time. Unlike the
	 * engine, a test does not refresh or claim them in the background.
	 */
	static StoreFixture withQueueTtl(EtcdServer server, Duration ttl) {
		Client client = EtcdLockStore.clientBuilder().endpoints(server.endpoint()).build();
		return new StoreFixture(client, EtcdLockStore.builder(client).queueEntryTtl(ttl).reservation(ttl));
	}

	/**
	 * A store whose requests fail when there is no connection.
	 */
	static StoreFixture impatient(EtcdServer server) {
		return new StoreFixture(EtcdLockStore.clientBuilder().endpoints(server.endpoint()).waitForReady(false).build(),
				server.endpoint());
	}

	AttemptId hold(LockKey key, Duration ttl) {
		AttemptId attempt = AttemptId.random();
		if (!(acquire(key, attempt, ttl, TIMEOUT, false) instanceof AcquireReply.Granted)) {
			throw new AssertionError("The lock is not free");
		}
		return attempt;
	}

	@Override
	public void close() {
		super.close();
		this.client.close();
	}

}
