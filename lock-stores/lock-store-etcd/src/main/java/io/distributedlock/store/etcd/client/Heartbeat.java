package io.distributedlock.store.etcd.client;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets no connection to etcd be silent for long, however quiet the application is. Load
 * balancers and firewalls forget a connection that nothing passes and tell nobody, so
 * that the next command would have no answer. Pings of gRPC do not help where no call is
 * under way: etcd closes the connection for them, and the client then pings ever less
 * often.
 * <p>
 * The client sends each call over the next one of its connections. So there is a small
 * read in each period for each of them, as many as were configured, or as members have
 * answered. It goes to no other member and not to the disk. It also keeps the client's
 * token valid, and shows the client a connection that is dead.
 * <p>
 * Beats follow each other on the timer thread; answers come on threads of the client and
 * only touch what is made for many threads.
 */
public final class Heartbeat {

	private static final Logger logger = LoggerFactory.getLogger(StoreLogger.NAME);

	/** How long a connection may be silent. */
	private static final long PERIOD = 5_000_000_000L;

	private static final int MOST_MEMBERS = 16;

	/** If more have no answer, another one would have none either. */
	private static final int MOST_UNDER_WAY = 100;

	private final KV kv;

	private final Op question;

	private final int connections;

	private final Timers timers;

	private final AtomicBoolean beating = new AtomicBoolean();

	private final Set<Long> members = ConcurrentHashMap.newKeySet();

	private final AtomicInteger underWay = new AtomicInteger();

	/**
	 * Makes one.
	 * @param key that the user may read
	 * @param connections how many there are at least
	 */
	public Heartbeat(KV kv, ByteSequence key, int connections, Timers timers) {
		this.kv = kv;
		this.question = Op.get(key, GetOption.builder().withSerializable(true).withCountOnly(true).build());
		this.connections = connections;
		this.timers = timers;
	}

	public void start() {
		if (this.beating.compareAndSet(false, true)) {
			beat();
		}
	}

	private void beat() {
		this.timers.after(PERIOD / Math.max(this.connections, this.members.size()), this::beat);
		if (this.underWay.get() >= MOST_UNDER_WAY) {
			return;
		}
		this.underWay.incrementAndGet();
		// The call throws if the application has closed its client before the store.
		Sessions.call(() -> this.kv.txn().Then(this.question).commit()).whenComplete((answer, failure) -> {
			this.underWay.decrementAndGet();
			if (failure != null) {
				logger.trace("An etcd member did not respond", failure);
				return;
			}
			if (this.members.size() >= MOST_MEMBERS) {
				// Members that were replaced are counted no longer.
				this.members.clear();
			}
			this.members.add(answer.getHeader().getMemberId());
		});
	}

}
