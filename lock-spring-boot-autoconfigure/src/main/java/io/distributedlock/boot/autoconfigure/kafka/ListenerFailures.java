package io.distributedlock.boot.autoconfigure.kafka;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.kafka.listener.DeliveryAttemptAware;
import org.springframework.kafka.listener.FailedRecordProcessor;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Decides which failures of a listener are retried, and how often.
 */
final class ListenerFailures {

	private static final Logger logger = LoggerFactory.getLogger(ListenerFailures.class);

	private ListenerFailures() {
	}

	/**
	 * Returns the delays between attempts. Their number has no limit, because the last
	 * attempt would lose the record.
	 */
	static BackOff backOff() {
		ExponentialBackOff backOff = new ExponentialBackOff(100, 1.5);
		backOff.setMaxInterval(5000);
		return backOff;
	}

	/**
	 * Makes a handler retry regardless of the exception that wraps the lock exception.
	 */
	static <T extends FailedRecordProcessor> T retryingAll(T handler) {
		handler.setClassifications(Map.of(), true);
		handler.setResetStateOnExceptionChange(false);
		return handler;
	}

	/**
	 * Returns whether a lock was busy or its store was unavailable, and logs that. A
	 * duplicate is not retried, because it would be processed after its {@code keepFor}.
	 */
	static boolean requiresRetry(@Nullable Exception failure, MessageListenerContainer container) {
		Optional<Throwable> unavailable = causes(failure)
			.filter((cause) -> cause instanceof LockStoreException
					|| (cause instanceof LockNotAcquiredException rejection && !rejection.earlierCallCompleted()))
			.findFirst();
		unavailable.ifPresent((cause) -> logger.warn(
				"The Kafka listener '{}' retries a record until its lock is available, and its later records wait."
						+ " To limit the retries, declare an error handler with a back-off and a dead-letter topic. {}",
				container.getListenerId(), cause.getMessage()));
		return unavailable.isPresent();
	}

	/**
	 * Returns the number of an attempt whose predecessors two handlers have counted.
	 */
	static int deliveryAttempt(TopicPartitionOffset record, DeliveryAttemptAware first, DeliveryAttemptAware second) {
		return first.deliveryAttempt(record) + second.deliveryAttempt(record) - 1;
	}

	static Optional<Throwable> findDuplicate(@Nullable Exception failure) {
		return causes(failure)
			.filter((cause) -> cause instanceof LockNotAcquiredException rejection && rejection.earlierCallCompleted())
			.findFirst();
	}

	static Stream<Throwable> causes(@Nullable Throwable failure) {
		Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).takeWhile(seen::add);
	}

}
