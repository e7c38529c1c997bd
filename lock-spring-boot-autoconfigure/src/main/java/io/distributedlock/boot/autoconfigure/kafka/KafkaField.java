package io.distributedlock.boot.autoconfigure.kafka;

import java.util.Objects;

import io.distributedlock.spring.transaction.PrivateField;
import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/**
 * The fields of Spring Kafka that have no lasting public getter.
 */
enum KafkaField {

	CUSTOMIZER("config.AbstractKafkaListenerContainerFactory", "containerCustomizer"),

	DELEGATES("listener.CommonDelegatingErrorHandler", "delegates"),

	DEFAULT_DELEGATE("listener.CommonDelegatingErrorHandler", "defaultErrorHandler"),

	TRACKER("listener.FailedRecordProcessor", "failureTracker"),

	BACK_OFF_FUNCTION("listener.FailedRecordProcessor", "userBackOffFunction"),

	BACK_OFF("listener.FailedRecordTracker", "backOff"),

	CLASSIFIER("listener.FailedRecordTracker", "backOffFunction"),

	RECOVERER("listener.FailedRecordTracker", "recoverer"),

	RETRY_LISTENERS("listener.FailedRecordTracker", "retryListeners"),

	LISTENER_ERROR_HANDLER("listener.adapter.MessagingMessageListenerAdapter", "errorHandler"),

	HANDLER_ADAPTER("listener.adapter.MessagingMessageListenerAdapter", "handlerMethod"),

	SINGLE_METHOD("listener.adapter.HandlerAdapter", "invokerHandlerMethod"),

	METHOD_SELECTOR("listener.adapter.HandlerAdapter", "delegatingHandler"),

	SELECTABLE_METHODS("listener.adapter.DelegatingInvocableHandler", "handlers");

	private final PrivateField field;

	KafkaField(String type, String name) {
		this.field = new PrivateField("org.springframework.kafka." + type, name);
	}

	@Nullable Object read(Object target) {
		return this.field.read(target);
	}

	Object require(Object target) {
		return Objects.requireNonNull(read(target), this.field.name());
	}

	static final class Hints implements RuntimeHintsRegistrar {

		@Override
		public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
			for (KafkaField each : values()) {
				hints.reflection()
					.registerTypeIfPresent(loader, each.field.type(), (type) -> type.withField(each.field.name()));
			}
		}

	}

}
