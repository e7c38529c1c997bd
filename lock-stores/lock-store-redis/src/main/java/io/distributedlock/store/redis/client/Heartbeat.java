package io.distributedlock.store.redis.client;

import java.time.Duration;

import io.distributedlock.store.redis.protocol.Ascii;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps something going over connections that nobody uses, since firewalls and load
 * balancers forget those without a word, and sends a message to this instance itself: the
 * only proof that a subscription still works.
 * <p>
 * One thread beats. What the message brings about on other threads is volatile.
 */
public final class Heartbeat {

	/** Nothing that people use forgets a connection sooner than after 20 s. */
	public static final Duration PERIOD = Duration.ofSeconds(10);

	private static final Logger logger = LoggerFactory.getLogger(Heartbeat.class);

	private final RedisTransport transport;

	private final long patience;

	private long next = System.nanoTime() + PERIOD.toNanos();

	private @Nullable Message underWay;

	private volatile @Nullable Subscription subscription;

	/**
	 * Makes it.
	 * @param transport whose connections they are
	 * @param patience how long a message to this instance may take
	 */
	public Heartbeat(RedisTransport transport, Duration patience) {
		this.transport = transport;
		this.patience = patience.toNanos();
	}

	/**
	 * From now on a subscription is kept alive, too.
	 */
	public void subscribed(byte[] channel, Signals signals) {
		this.subscription = new Subscription(channel, signals);
	}

	/**
	 * Does what is due, and never waits.
	 * @param now {@link System#nanoTime()}
	 * @return in how many nanoseconds to come again
	 */
	public long beat(long now) {
		Subscription current = this.subscription;
		Message sent = this.underWay;
		if (sent != null && current != null && now - sent.at - this.patience >= 0) {
			this.underWay = null;
			// If the server has not even taken it, there is more wrong than the
			// subscription.
			if (sent.taken && current.signals.areArriving() && current.signals.arrivals() == sent.arrivals) {
				logger.info("Messages from Redis at {} are no longer arriving. Subscribing again.",
						this.transport.address());
				current.signals.disconnected();
				this.transport.resubscribe();
			}
		}
		if (now - this.next >= 0) {
			this.next = now + PERIOD.toNanos();
			this.transport.ping();
			if (current != null && current.signals.areArriving()) {
				Message message = new Message(now, current.signals.arrivals());
				this.underWay = message;
				this.transport.publish(current.channel, Ascii.bytes(Signals.HEARTBEAT), () -> message.taken = true);
			}
		}
		return (this.underWay != null) ? Math.min(this.patience, this.next - now) : this.next - now;
	}

	private record Subscription(byte[] channel, Signals signals) {
	}

	private static final class Message {

		private final long at;

		/** How many messages had come before. */
		private final long arrivals;

		/** Whether the server has taken it. */
		private volatile boolean taken;

		Message(long at, long arrivals) {
			this.at = at;
			this.arrivals = arrivals;
		}

	}

}
