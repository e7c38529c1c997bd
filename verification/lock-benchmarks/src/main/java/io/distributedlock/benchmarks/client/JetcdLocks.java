package io.distributedlock.benchmarks.client;

import java.nio.charset.StandardCharsets;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.support.Observers;

/**
 * The lock service of etcd. Two threads with the same lease would both acquire a lock, so
 * each thread has a lease that jetcd keeps alive. A lease for each lock would add two
 * writes to every cycle.
 */
final class JetcdLocks implements LockClient {

	private final ThreadLocal<Long> lease = ThreadLocal.withInitial(this::createLease);

	private final Client client;

	private final String prefix;

	JetcdLocks(Endpoint endpoint) {
		this.client = Client.builder().endpoints("http://" + endpoint.address()).build();
		this.prefix = "/" + endpoint.prefix() + "/";
	}

	private long createLease() {
		long id = this.client.getLeaseClient().grant(Endpoint.TTL.toSeconds()).join().getID();
		this.client.getLeaseClient().keepAlive(id, Observers.observer((response) -> {
		}));
		return id;
	}

	@Override
	public boolean run(String key, Runnable section) {
		ByteSequence name = ByteSequence.from(this.prefix + key, StandardCharsets.UTF_8);
		ByteSequence held = this.client.getLockClient().lock(name, this.lease.get()).join().getKey();
		section.run();
		this.client.getLockClient().unlock(held).join();
		return true;
	}

}
