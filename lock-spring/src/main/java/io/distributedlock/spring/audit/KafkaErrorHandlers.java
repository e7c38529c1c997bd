package io.distributedlock.spring.audit;

import java.util.Map;
import java.util.Objects;

import io.distributedlock.LockException;

import org.springframework.beans.BeanUtils;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Recognizes the error handlers and rollback processors of Spring Kafka that are certain
 * to discard a record without a delay. A delay or any code of the application, such as a
 * recoverer, counts as its decision.
 */
final class KafkaErrorHandlers {

	private static final String DEFAULT = "listener.DefaultErrorHandler";

	private static final String DELEGATING = "listener.CommonDelegatingErrorHandler";

	private static final String PROCESSOR = "listener.FailedRecordProcessor";

	private static final String TRACKER = "listener.FailedRecordTracker";

	private KafkaErrorHandlers() {
	}

	static boolean discards(KafkaObject handler) {
		if (handler.isExactly(DELEGATING)) {
			Map<?, ?> delegates = (Map<?, ?>) Objects.requireNonNull(handler.field(DELEGATING, "delegates").value());
			return delegates.keySet().stream().noneMatch((type) -> mayMatchLockException((Class<?>) type))
					&& discards(handler.field(DELEGATING, "defaultErrorHandler"));
		}
		if (handler.isExactly(DEFAULT) || handler.isExactly("listener.DefaultAfterRollbackProcessor")) {
			return hasNoDelay(handler) && hasNoCallback(handler);
		}
		return handler.isExactly("listener.CommonLoggingErrorHandler");
	}

	private static boolean mayMatchLockException(Class<?> type) {
		return type.isAssignableFrom(LockException.class) || LockException.class.isAssignableFrom(type);
	}

	private static boolean hasNoDelay(KafkaObject handler) {
		return handler.get("getFailureTracker").field(TRACKER, "backOff").value() instanceof FixedBackOff backOff
				&& backOff.getInterval() == 0 && backOff.getMaxAttempts() < Integer.MAX_VALUE;
	}

	// The default callbacks are lambdas, which only their classes identify.
	private static boolean hasNoCallback(KafkaObject handler) {
		KafkaObject plain = new KafkaObject(BeanUtils.instantiateClass(KafkaObject.type(DEFAULT)));
		return recoverer(handler) == recoverer(plain) && backOffFunction(handler) == backOffFunction(plain)
				&& handler.get("getRetryListeners").elements().findAny().isEmpty();
	}

	private static Class<?> recoverer(KafkaObject handler) {
		return handler.get("getFailureTracker").field(TRACKER, "recoverer").valueClass();
	}

	private static Class<?> backOffFunction(KafkaObject handler) {
		return handler.field(PROCESSOR, "userBackOffFunction").valueClass();
	}

}
