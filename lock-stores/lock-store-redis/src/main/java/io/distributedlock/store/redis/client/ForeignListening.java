package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.Subscription;
import org.springframework.data.redis.connection.SubscriptionListener;

/**
 * Listens over a client that we do not know. Some occupy the thread until the connection
 * breaks; others return at once, and their subscription goes on until it is closed here.
 */
final class ForeignListening implements Listening {

	private static final Logger logger = LoggerFactory.getLogger(ForeignListening.class);

	private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

	private final RedisConnectionFactory connections;

	private final byte[] channel;

	private final RedisTransport.Subscriber subscriber;

	/** Has a permit when the present subscription is to end. */
	private final Semaphore end = new Semaphore(0);

	private volatile @Nullable RedisConnection current;

	ForeignListening(RedisConnectionFactory connections, byte[] channel, RedisTransport.Subscriber subscriber) {
		this.connections = connections;
		this.channel = channel;
		this.subscriber = subscriber;
	}

	@Override
	public void listen() throws InterruptedException {
		this.end.drainPermits();
		try (RedisConnection connection = this.connections.getConnection()) {
			this.current = connection;
			connection.subscribe(new Listener(this.subscriber), this.channel);
			awaitEnd(connection.getSubscription());
		}
		finally {
			this.current = null;
		}
	}

	private void awaitEnd(@Nullable Subscription subscription) throws InterruptedException {
		if (subscription == null) {
			return;
		}
		try {
			while (subscription.isAlive() && !this.end.tryAcquire(LOOK_AGAIN.toMillis(), TimeUnit.MILLISECONDS)) {
				logger.trace("The subscription is still active");
			}
		}
		finally {
			// Not every connection takes its listeners with it.
			subscription.close();
		}
	}

	@Override
	public void end() {
		RedisConnection connection = this.current;
		Subscription subscription = (connection != null) ? connection.getSubscription() : null;
		if (subscription != null && subscription.isAlive()) {
			try {
				subscription.unsubscribe();
			}
			catch (RuntimeException ex) {
				logger.debug("Could not unsubscribe, because the subscription has already ended", ex);
			}
		}
		this.end.release();
	}

	/**
	 * Spring Data tells of confirmed subscriptions only if the listener asks for it.
	 */
	private record Listener(RedisTransport.Subscriber subscriber) implements MessageListener, SubscriptionListener {

		@Override
		public void onMessage(Message message, byte @Nullable [] pattern) {
			this.subscriber.message(message.getBody());
		}

		@Override
		public void onChannelSubscribed(byte[] channel, long count) {
			this.subscriber.subscribed();
		}

	}

}
