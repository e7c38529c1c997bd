package io.distributedlock.boot.autoconfigure.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import org.springframework.kafka.listener.CommonDelegatingErrorHandler;
import org.springframework.kafka.listener.CommonLoggingErrorHandler;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Recognizes the error handlers and rollback processors of Spring Kafka that are certain
 * to discard a record without a delay. A delay, a rule for lock exceptions, or any code
 * of the application, such as a recoverer, counts as its decision.
 */
final class KafkaErrorHandlers {

	private KafkaErrorHandlers() {
	}

	static boolean discards(Object handler) {
		Class<?> type = handler.getClass();
		if (type == CommonDelegatingErrorHandler.class) {
			Map<?, ?> delegates = (Map<?, ?>) KafkaField.DELEGATES.require(handler);
			return delegates.keySet().stream().noneMatch((each) -> mayMatchLockException((Class<?>) each))
					&& discards(KafkaField.DEFAULT_DELEGATE.require(handler));
		}
		if (type == DefaultErrorHandler.class || type == DefaultAfterRollbackProcessor.class) {
			// A mock has no tracker.
			return KafkaField.TRACKER.read(handler) != null && hasNoDelay(handler) && hasNoCallback(handler)
					&& !excludesContention(handler);
		}
		return type == CommonLoggingErrorHandler.class;
	}

	private static boolean mayMatchLockException(Class<?> type) {
		return type.isAssignableFrom(LockException.class) || LockException.class.isAssignableFrom(type);
	}

	private static boolean hasNoDelay(Object handler) {
		return tracked(KafkaField.BACK_OFF, handler) instanceof FixedBackOff backOff && backOff.getInterval() == 0
				&& backOff.getMaxAttempts() < Integer.MAX_VALUE;
	}

	private static boolean hasNoCallback(Object handler) {
		return callbacks(handler).equals(callbacks(new DefaultErrorHandler()))
				&& ((List<?>) tracked(KafkaField.RETRY_LISTENERS, handler)).isEmpty();
	}

	// The default callbacks are lambdas, which only their classes identify.
	private static List<Class<?>> callbacks(Object handler) {
		return List.of(tracked(KafkaField.RECOVERER, handler).getClass(),
				KafkaField.BACK_OFF_FUNCTION.require(handler).getClass());
	}

	// A handler that retries only some listed exceptions has not decided about locks.
	private static boolean excludesContention(Object handler) {
		return isRetried(new RuntimeException(), handler)
				&& !isRetried(new LockNotAcquiredException(LockKey.of("example"), Reason.BUSY, Duration.ZERO, ""),
						handler);
	}

	// Without callbacks, the function returns a back-off only to prevent retries.
	@SuppressWarnings("unchecked")
	private static boolean isRetried(Exception failure, Object handler) {
		var function = (BiFunction<Object, Exception, @Nullable BackOff>) tracked(KafkaField.CLASSIFIER, handler);
		return function.apply(new ConsumerRecord<>("example", 0, 0, "", ""), failure) == null;
	}

	private static Object tracked(KafkaField field, Object handler) {
		return field.require(KafkaField.TRACKER.require(handler));
	}

}
