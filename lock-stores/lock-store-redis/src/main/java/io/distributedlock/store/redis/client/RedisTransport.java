package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Carries scripts to Redis on connections of its own, and messages back.
 */
public interface RedisTransport extends AutoCloseable {

	/**
	 * Tells whether keys are spread over a cluster.
	 */
	boolean cluster();

	/**
	 * Tells whether commands that are sent together share a connection.
	 */
	boolean pipelines();

	/**
	 * Returns the number of concurrent calls above which batching is faster at any
	 * distance.
	 */
	default int maxCalls() {
		return 64;
	}

	/**
	 * Names the server, for messages.
	 */
	String address();

	/**
	 * Runs a script and never waits. An error of the server, or of the connection, is
	 * handed over as the client gives it; there may be no answer at all.
	 * @param script which one
	 * @param withSource whether to send its text, which makes the server remember it
	 * @param keys its keys, all of one bucket, at least one
	 * @param arguments its arguments
	 * @param wanted tells whether anybody still waits for the answer; a command that was
	 * not sent when nobody does any more need not be sent
	 * @param answer takes the answer or the error, on any thread
	 */
	void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments, BooleanSupplier wanted,
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer);

	/**
	 * Runs a script like {@link #run}, for a calling thread that only waits for the
	 * reply. A blocking client may use that thread for the I/O.
	 * @param deadline the {@link System#nanoTime()} by which this method returns
	 */
	default void runForBlockedCaller(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, long deadline, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		run(script, withSource, keys, arguments, wanted, answer);
	}

	/**
	 * Runs a script outside of any lock, for somebody who will {@link #await} it.
	 */
	default CompletableFuture<List<byte[]>> run(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		CompletableFuture<List<byte[]>> future = new CompletableFuture<>();
		run(script, withSource, keys, arguments, () -> true, (answer, error) -> {
			if (answer != null) {
				future.complete(answer);
			}
			else {
				future.completeExceptionally((error != null) ? error : new IllegalStateException("no reply"));
			}
		});
		return future;
	}

	/**
	 * Runs a script like {@link #run}, and then waits on the same connection until
	 * replicas have what it wrote (rule R9). Called only if the transport was opened for
	 * that.
	 * @param script which one
	 * @param withSource whether to send its text
	 * @param keys its keys, all of one bucket, at least one
	 * @param arguments its arguments
	 * @param answer takes what the script and the replicas say, on any thread
	 */
	void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer);

	/**
	 * Publishes a message and never waits. Whether it arrived nobody learns.
	 * @param channel the channel
	 * @param message the message
	 * @param taken runs on any thread if the server has taken the message
	 */
	void publish(byte[] channel, byte[] message, Runnable taken);

	/**
	 * Subscribes to a channel for good, and never waits.
	 * @param channel the channel
	 * @param subscriber takes what happens
	 */
	void subscribe(byte[] channel, Subscriber subscriber);

	/**
	 * Subscribes anew, since messages do not arrive any more. Never waits.
	 */
	void resubscribe();

	/**
	 * Sends something harmless over connections that may be idle, and never waits.
	 */
	void ping();

	/**
	 * Asks a server for a section of INFO. Blocks for at most the command timeout.
	 * @param section the section
	 * @return the text
	 */
	String info(String section);

	/**
	 * Says that the server has not answered for a while, so that the transport can try a
	 * new connection.
	 */
	default void suspect() {
	}

	/**
	 * Says that the server at the other end is a replica now. A new connection may lead
	 * to the primary: behind a name or a proxy the old one stays where it is.
	 */
	default void demoted() {
	}

	/**
	 * Creates the exception for a command that has timed out.
	 * @param sent whether the command was passed to this transport
	 */
	default StoreException timedOut(boolean sent) {
		StoreException failure = RedisErrors.timedOut(address(), sent);
		return cluster() ? StoreFailures.reworded(failure,
				failure.getMessage() + " If only some locks are affected, find the failed node with CLUSTER NODES.",
				failure.getCause()) : failure;
	}

	/**
	 * Creates the exception for a script call that failed. Jedis repeats a Cluster
	 * command after a lost connection, so a rejection does not prove that the script did
	 * not run.
	 */
	default StoreException failed(Throwable error) {
		if (!cluster()) {
			return RedisErrors.translate(error, address());
		}
		StoreException failure = RedisErrors.translateInCluster(error, address());
		return pipelines() ? failure : StoreFailures.asOutcomeUnknown(failure);
	}

	/**
	 * Resolves the host name of the server in the same way as for a new connection. May
	 * block.
	 * @return the addresses; empty if there is no single host name, or the lookup failed
	 */
	default Set<InetAddress> resolve() {
		return Set.of();
	}

	/**
	 * Waits for something that was asked of the server outside of any lock.
	 * @param <T> what it is
	 * @param stage gets it, on any thread
	 * @param limit how long to wait
	 * @return the answer
	 * @throws StoreException if there is none in time, or the server refuses
	 */
	default <T> T await(CompletionStage<T> stage, Duration limit) {
		try {
			// Unlike the future, a latch runs no other task of the common pool.
			CountDownLatch done = new CountDownLatch(1);
			stage.whenComplete((result, failure) -> done.countDown());
			if (done.getCount() > 0 && !done.await(limit.toMillis(), TimeUnit.MILLISECONDS)) {
				throw new TimeoutException();
			}
			return stage.toCompletableFuture().get();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw StoreFailures.outcomeUnknownRetryable("Interrupted while waiting for Redis at " + address(), ex);
		}
		catch (ExecutionException ex) {
			throw RedisErrors.translate((ex.getCause() != null) ? ex.getCause() : ex, address());
		}
		catch (TimeoutException ex) {
			throw RedisErrors.timedOut(address(), true, ex);
		}
	}

	@Override
	void close();

	/**
	 * Takes first what a script says and then, if that was no error, what the replicas
	 * say. There may be no answer at all.
	 */
	interface ReplicatedAnswer {

		/**
		 * Tells whether anybody still waits.
		 */
		boolean wanted();

		/**
		 * Returns the {@link System#nanoTime()} after which nobody waits any more.
		 */
		long deadline();

		/**
		 * Returns the number of replicas to wait for, which may be 0.
		 */
		int demanded();

		/**
		 * Returns the {@link System#nanoTime()} at which WAIT gives up at the latest.
		 */
		long waitUntil();

		/**
		 * Returns the longest duration of WAIT.
		 */
		Duration patience();

		/**
		 * The script has answered, or it failed and nothing follows.
		 */
		void script(@Nullable List<byte[]> answer, @Nullable Throwable error);

		/**
		 * So many replicas have what the script wrote.
		 * @param acknowledged how many have said so in time
		 */
		void replicas(int acknowledged);

		/**
		 * It could not be found out which replicas have it.
		 */
		void unknown(Throwable error);

	}

	/**
	 * What happens to a subscription.
	 */
	interface Subscriber {

		/**
		 * Messages arrive from now on; the first time or again.
		 */
		void subscribed();

		/**
		 * Messages may not arrive any more.
		 */
		void disconnected();

		/**
		 * The server refused, or could not be reached.
		 */
		void failed(Throwable cause);

		/**
		 * A message came.
		 */
		void message(byte[] message);

	}

}
