package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.IntFunction;

import io.distributedlock.spi.StoreException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The times that the contract gives to commands, and how it waits for their replies.
 */
public final class Commands {

	/** Ttl of grants that should outlast their test. */
	public static final Duration LONG_TTL = Duration.ofSeconds(60);

	/** How long a command may take. */
	public static final Duration TIMEOUT = Duration.ofSeconds(10);

	/** How late a busy machine may bring an answer. */
	private static final Duration PATIENCE = Duration.ofSeconds(5);

	private Commands() {
	}

	/**
	 * Returns how long to wait before the next request for a lock that will expire.
	 * @param remaining the time until the expected expiry
	 * @return an interval that is short near the expiry
	 */
	public static Duration pollInterval(Duration remaining) {
		return Duration.ofMillis((remaining.toMillis() > 400) ? 200 : 20);
	}

	/**
	 * Lets real time pass, for a test that has no condition to wait for.
	 * @param time how long to sleep
	 */
	public static void sleep(Duration time) {
		try {
			TimeUnit.NANOSECONDS.sleep(time.toNanos());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new AssertionError("Interrupted while sleeping", ex);
		}
	}

	/**
	 * Waits for a reply that must come.
	 * @param stage what the store returned
	 * @param <T> type of the reply
	 * @return what the store said
	 */
	public static <T> T reply(CompletionStage<T> stage) {
		try {
			return stage.toCompletableFuture().get(TIMEOUT.toMillis() + PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new AssertionError("Interrupted while waiting for a reply", ex);
		}
		catch (ExecutionException ex) {
			throw new AssertionError("The store failed: " + ex.getCause(), ex.getCause());
		}
		catch (TimeoutException ex) {
			throw new AssertionError("The store neither replied nor failed within the command's timeout", ex);
		}
	}

	/**
	 * Waits for a reply that may not come.
	 * @param stage what the store returned
	 * @param timeout that of the command
	 * @param <T> type of the reply
	 * @return what the store said, empty if it failed as a store may fail
	 */
	public static <T> Optional<T> outcome(CompletionStage<T> stage, Duration timeout) {
		try {
			return Optional.ofNullable(
					stage.toCompletableFuture().get(timeout.toMillis() + PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new AssertionError("Interrupted while waiting for a reply", ex);
		}
		catch (ExecutionException ex) {
			assertThat(ex.getCause()).as("failure of the command").isInstanceOf(StoreException.class);
			return Optional.empty();
		}
		catch (TimeoutException ex) {
			throw new AssertionError("The store neither replied nor failed within the command's timeout", ex);
		}
	}

	/**
	 * Waits for a command to end, and returns whether the store reported it as not
	 * executed.
	 * @param stage what the store returned
	 * @param timeout the timeout of the command
	 * @return false for a reply and for an unknown outcome
	 */
	public static boolean isReportedAsNotExecuted(CompletionStage<?> stage, Duration timeout) {
		outcome(stage, timeout);
		try {
			stage.toCompletableFuture().join();
			return false;
		}
		catch (CompletionException ex) {
			return ex.getCause() instanceof StoreException failure && !failure.mayHaveExecuted();
		}
	}

	/**
	 * Sends commands one after another, with timeouts that end during their execution.
	 * The timeout grows in small steps until a command succeeds, and then starts lower
	 * again.
	 * @param prepare prepares a round, and returns the subject of its command
	 * @param command sends the command with the given timeout
	 * @param <T> type of the subject
	 * @return the subjects of the commands that were reported as not executed
	 */
	public static <T> List<T> sweepTimeouts(IntFunction<T> prepare,
			BiFunction<T, Duration, CompletionStage<?>> command) {
		List<T> notExecuted = new ArrayList<>();
		Duration timeout = Duration.ofNanos(200_000);
		for (int round = 0; round < 80; round++) {
			T subject = prepare.apply(round);
			CompletionStage<?> reply = command.apply(subject, timeout);
			if (isReportedAsNotExecuted(reply, timeout)) {
				notExecuted.add(subject);
			}
			boolean failed = reply.toCompletableFuture().isCompletedExceptionally();
			timeout = failed ? timeout.plus(timeout.dividedBy(8)) : timeout.dividedBy(2).plusNanos(10_000);
		}
		return notExecuted;
	}

}
