package io.distributedlock.store.redis.client;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import redis.clients.jedis.BinaryJedisPubSub;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/**
 * Listens over Jedis itself, with a pool of its own: a subscription that ends in an error
 * may leave something on its connection that the next command would take for its answer.
 * Spring Data does so at each end, and Jedis when a new token for the login is answered
 * too soon.
 * <p>
 * Safe because UNSUBSCRIBE is sent under the mutex, and only while the server has
 * confirmed the subscription and not its end: until then the connection is not given
 * back. One object for all subscriptions, since the application's token login keeps each
 * that it sees.
 */
final class JedisListening extends BinaryJedisPubSub implements Listening {

	private static final Logger logger = LoggerFactory.getLogger(JedisListening.class);

	private final Supplier<JedisConnectionFactory> opener;

	private final Consumer<JedisConnectionFactory> ender;

	private final byte[][] channels;

	private final RedisTransport.Subscriber subscriber;

	private final ReentrantLock mutex = new ReentrantLock();

	/** Used by the thread that listens only. */
	private @Nullable JedisConnectionFactory connections;

	private boolean confirmed;

	/** Whether the subscription that is not confirmed yet is to end as soon as it is. */
	private volatile boolean ended;

	/**
	 * Makes it.
	 * @param opener makes a pool
	 * @param ender ends one
	 */
	JedisListening(Supplier<JedisConnectionFactory> opener, Consumer<JedisConnectionFactory> ender, byte[][] channels,
			RedisTransport.Subscriber subscriber) {
		this.opener = opener;
		this.ender = ender;
		this.channels = channels;
		this.subscriber = subscriber;
	}

	@Override
	public void listen() {
		this.ended = false;
		JedisConnectionFactory pool = this.connections;
		if (pool == null) {
			pool = this.opener.get();
			this.connections = pool;
		}
		try (RedisConnection connection = pool.getConnection()) {
			Object client = connection.getNativeConnection();
			if (client instanceof UnifiedJedis shared) {
				shared.subscribe(this, this.channels);
			}
			else {
				((Jedis) client).subscribe(this, this.channels);
			}
		}
		catch (RuntimeException ex) {
			if (!confirmed(false)) {
				throw ex;
			}
			logger.debug("The subscription has ended", ex);
			// The pool throws a broken connection away itself.
			if (!(ex instanceof JedisConnectionException)) {
				close();
			}
		}
		if (confirmed(false)) {
			close();
		}
	}

	@Override
	public void close() {
		JedisConnectionFactory pool = this.connections;
		this.connections = null;
		if (pool != null) {
			this.ender.accept(pool);
		}
	}

	private boolean confirmed(boolean now) {
		this.mutex.lock();
		try {
			boolean before = this.confirmed;
			this.confirmed = now;
			return before;
		}
		finally {
			this.mutex.unlock();
		}
	}

	@Override
	public void onSubscribe(byte[] to, int count) {
		confirmed(true);
		this.subscriber.subscribed();
		if (this.ended) {
			end();
		}
	}

	@Override
	public void onUnsubscribe(byte[] from, int count) {
		confirmed(false);
	}

	/**
	 * Whatever a message brings about must not end the subscription, which would give its
	 * connection back while messages still arrive there.
	 */
	@Override
	public void onMessage(byte[] from, byte[] message) {
		try {
			this.subscriber.message(message);
		}
		catch (RuntimeException ex) {
			logger.error("A message from Redis could not be handled", ex);
		}
	}

	@Override
	public void end() {
		this.mutex.lock();
		try {
			this.ended = true;
			if (this.confirmed) {
				unsubscribe();
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Could not unsubscribe, because the subscription has already ended", ex);
		}
		finally {
			this.mutex.unlock();
		}
	}

}
