package io.distributedlock.store.redis.client;

import java.time.Duration;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.DaemonThreads;

/**
 * Listens for the messages of this instance on a thread of its own, and begins anew
 * whenever that has ended.
 */
final class BlockingSubscription implements AutoCloseable {

	private static final Duration PAUSE = Duration.ofMillis(200);

	private final Listening listening;

	private final RedisTransport.Subscriber subscriber;

	private final Thread thread;

	private volatile boolean closed;

	BlockingSubscription(Listening listening, RedisTransport.Subscriber subscriber) {
		this.listening = listening;
		this.subscriber = subscriber;
		this.thread = DaemonThreads.create(this::run, "distributed-lock-redis-signals");
	}

	void start() {
		this.thread.start();
	}

	private void run() {
		try (this.listening) {
			ThreadRecovery.restarting(this::listen, () -> this.closed).run();
		}
	}

	private void listen() {
		boolean told = false;
		while (!this.closed) {
			try {
				try {
					this.listening.listen();
					told = false;
				}
				catch (RuntimeException ex) {
					if (!this.closed && !told) {
						told = true;
						this.subscriber.failed(ex);
					}
				}
				this.subscriber.disconnected();
				Thread.sleep(PAUSE.toMillis());
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				return;
			}
		}
	}

	/**
	 * Ends the present subscription, so that the next one begins.
	 */
	void renew() {
		this.listening.end();
	}

	/**
	 * Waits briefly for the connection to close, since a checkpoint of the JVM may
	 * follow.
	 */
	@Override
	public void close() {
		this.closed = true;
		this.listening.end();
		this.thread.interrupt();
		try {
			this.thread.join(PAUSE.toMillis());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		// The thread may have begun a subscription just after the first call.
		this.listening.end();
	}

}
