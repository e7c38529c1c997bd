package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.redis.protocol.Ascii;
import org.jspecify.annotations.Nullable;

/**
 * One server, from its start or promotion until its next restart or promotion.
 * <p>
 * {@code INFO} is too slow for every acquisition, so a verification is trusted briefly.
 * The script enforces that limit with the server's clock. A race between threads can
 * therefore only cause another verification.
 */
public final class Primary {

	/** How long scripts may omit {@code INFO} after a verification. */
	static final long TRUST = Duration.ofMillis(200).toNanos();

	private final String id;

	private final ServerClock clock = new ServerClock();

	private final OnlineReplicas replicas = new OnlineReplicas();

	private final AtomicReference<@Nullable Trust> trust = new AtomicReference<>();

	private final AtomicLong pauseEnd = new AtomicLong();

	/** The shortest round trip of a verification. */
	private final AtomicLong roundTrip = new AtomicLong(TRUST);

	private final AtomicLong nextProbe = new AtomicLong(System.nanoTime());

	private volatile String view;

	/** Limits the trust to one Cluster node, because calls follow redirections. */
	private volatile String node = "";

	private volatile String evictionPolicy = "";

	private volatile @Nullable ServedSlots slots;

	Primary(ServerReport report) {
		this.id = report.id();
		this.view = report.view();
	}

	public String id() {
		return this.id;
	}

	void reported(ServerReport report, long sentAt, long receivedAt) {
		this.clock.observe(report.time(), sentAt, receivedAt);
		this.pauseEnd.accumulateAndGet(report.pauseEnd(), Math::max);
		this.replicas.reported(report.replicas());
		this.node = report.node();
		this.evictionPolicy = report.evictionPolicy();
		this.view = report.view();
	}

	void verified(long sentAt, long receivedAt) {
		this.roundTrip.accumulateAndGet(receivedAt - sentAt, Math::min);
		View trusted = new View(this, Ascii.bytes(this.clock.at(sentAt + TRUST) + this.id + this.node), false);
		this.trust.set(new Trust(sentAt, sentAt + TRUST / 2, trusted));
	}

	void reported(ServedSlots slots) {
		this.slots = slots;
	}

	/**
	 * Returns whether this Cluster node has recently listed the slot of a key as its own.
	 */
	boolean confirms(byte[] key, long now) {
		ServedSlots current = this.slots;
		return current != null && current.confirms(key, now);
	}

	void distrust() {
		this.trust.set(null);
	}

	/**
	 * Returns the view for a call that omits {@code INFO}, or null if the call must
	 * verify the server. One call does so early, so that the others never have to.
	 */
	@Nullable View trusted(long now) {
		Trust current = this.trust.get();
		// The call must reach the server before the trust ends by its clock.
		if (current == null || now - current.since() > TRUST * 3 / 4 - this.roundTrip.get()) {
			return null;
		}
		boolean renews = now - current.renewAt() >= 0
				&& this.trust.compareAndSet(current, new Trust(current.since(), now + TRUST, current.view()));
		return renews ? null : current.view();
	}

	boolean isTrusted(long now) {
		Trust current = this.trust.get();
		return current != null && now - current.since() < TRUST;
	}

	/**
	 * Returns whether the calling thread may probe the replicas now.
	 */
	boolean claimProbe(long now, Duration interval) {
		long next = this.nextProbe.get();
		return now - next >= 0 && this.nextProbe.compareAndSet(next, now + interval.toNanos());
	}

	ServerClock clock() {
		return this.clock;
	}

	OnlineReplicas replicas() {
		return this.replicas;
	}

	String evictionPolicy() {
		return this.evictionPolicy;
	}

	long pauseEnd() {
		return this.pauseEnd.get();
	}

	String view() {
		return this.view;
	}

	private record Trust(long since, long renewAt, View view) {
	}

}
