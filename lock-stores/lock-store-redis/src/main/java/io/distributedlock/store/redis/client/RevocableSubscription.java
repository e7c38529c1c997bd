package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import io.distributedlock.store.redis.client.RedisTransport.Subscriber;

/**
 * The subscription on one transport. After it is revoked, it does not report its state,
 * so that the end of an old connection is not mistaken for the end of its successor.
 */
final class RevocableSubscription implements Subscriber {

	private final byte[] channel;

	private final Subscriber subscriber;

	private volatile CompletableFuture<Boolean> outcome = new CompletableFuture<>();

	private volatile boolean revoked;

	RevocableSubscription(byte[] channel, Subscriber subscriber) {
		this.channel = channel;
		this.subscriber = subscriber;
	}

	void open(RedisTransport transport) {
		transport.subscribe(this.channel, this);
	}

	/**
	 * Waits until Redis has confirmed or rejected the subscription or its successor.
	 */
	void awaitOutcome(Duration limit) {
		this.outcome.completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS).join();
	}

	/**
	 * Reports the subscription as disconnected.
	 * @return its successor, which is not open yet
	 */
	RevocableSubscription revoke() {
		this.revoked = true;
		this.subscriber.disconnected();
		RevocableSubscription successor = new RevocableSubscription(this.channel, this.subscriber);
		if (!this.outcome.isDone()) {
			successor.outcome = this.outcome;
		}
		return successor;
	}

	@Override
	public void subscribed() {
		if (!this.revoked) {
			this.subscriber.subscribed();
			this.outcome.complete(true);
		}
	}

	@Override
	public void disconnected() {
		if (!this.revoked) {
			this.subscriber.disconnected();
		}
	}

	@Override
	public void failed(Throwable cause) {
		if (!this.revoked) {
			this.subscriber.failed(cause);
			this.outcome.complete(true);
		}
	}

	@Override
	public void message(byte[] message) {
		this.subscriber.message(message);
	}

}
