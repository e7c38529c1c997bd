package io.distributedlock.boot.autoconfigure.kafka;

import java.util.Collection;
import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.CommonDelegatingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * Retries the records whose lock is unavailable, and passes all other failures to a
 * handler that would have discarded them.
 */
final class RetryingErrorHandler extends CommonDelegatingErrorHandler {

	private static final Logger logger = LoggerFactory.getLogger(RetryingErrorHandler.class);

	private final DefaultErrorHandler retries = ListenerFailures
		.retryingAll(new DefaultErrorHandler(ListenerFailures.backOff()));

	private final CommonErrorHandler original;

	private final boolean declared;

	/**
	 * Creates a handler.
	 * @param declared whether the application has set the original handler
	 */
	RetryingErrorHandler(CommonErrorHandler original, boolean declared) {
		super(original);
		this.original = original;
		this.declared = declared;
	}

	@Override
	public boolean handleOne(Exception failure, ConsumerRecord<?, ?> record, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		return select(failure, container).handleOne(failure, record, consumer, container);
	}

	@Override
	public void handleRemaining(Exception failure, List<ConsumerRecord<?, ?>> records, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		if (belongsToRollback(container)) {
			// The rollback processor will receive only the first record.
			SeekUtils.doSeeksToBegin(records.subList(1, records.size()), consumer, new LogAccessor(getClass()));
			throw unchecked(failure);
		}
		select(failure, container).handleRemaining(failure, records, consumer, container);
	}

	private CommonErrorHandler select(Exception failure, MessageListenerContainer container) {
		return ListenerFailures.requiresRetry(failure, container) ? this.retries : this.original;
	}

	// A container with transactions has no default handler. It may have received its
	// transaction manager after this one.
	private boolean belongsToRollback(MessageListenerContainer container) {
		return !this.declared && KafkaContainers.hasTransactions(container);
	}

	private static RuntimeException unchecked(Exception failure) {
		return (failure instanceof RuntimeException ex) ? ex : new KafkaException("The listener has failed", failure);
	}

	@Override
	public void handleBatch(Exception failure, ConsumerRecords<?, ?> records, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		if (belongsToRollback(container)) {
			throw unchecked(failure);
		}
		Batch batch = new Batch(records, consumer, container, listener, failure);
		batch.abortIfLockFailed();
		this.original.handleBatch(failure, records, consumer, container, batch);
		batch.abortIfLockFailed();
	}

	@Override
	public <K, V> ConsumerRecords<K, V> handleBatchAndReturnRemaining(Exception failure, ConsumerRecords<?, ?> records,
			Consumer<?, ?> consumer, MessageListenerContainer container, Runnable listener) {
		Batch batch = new Batch(records, consumer, container, listener, failure);
		batch.abortIfLockFailed();
		ConsumerRecords<K, V> remaining = this.original.handleBatchAndReturnRemaining(failure, records, consumer,
				container, batch);
		batch.abortIfLockFailed();
		return remaining;
	}

	@Override
	public void clearThreadState() {
		this.original.clearThreadState();
		this.retries.clearThreadState();
	}

	// Spring Kafka 3.3 does not delegate the following methods.

	@Override
	public boolean deliveryAttemptHeader() {
		return this.original.deliveryAttemptHeader();
	}

	@Override
	public int deliveryAttempt(TopicPartitionOffset record) {
		return ListenerFailures.deliveryAttempt(record, this.original, this.retries);
	}

	@Override
	public void onPartitionsAssigned(Consumer<?, ?> consumer, Collection<TopicPartition> partitions,
			Runnable publishPause) {
		this.original.onPartitionsAssigned(consumer, partitions, publishPause);
	}

	/**
	 * A failed batch. The original handler repeats the listener through this object, so
	 * that the failure of its last attempt is known.
	 */
	private final class Batch implements Runnable {

		private final ConsumerRecords<?, ?> records;

		private final Consumer<?, ?> consumer;

		private final MessageListenerContainer container;

		private final Runnable listener;

		private @Nullable Exception failure;

		Batch(ConsumerRecords<?, ?> records, Consumer<?, ?> consumer, MessageListenerContainer container,
				Runnable listener, Exception failure) {
			this.records = records;
			this.consumer = consumer;
			this.container = container;
			this.listener = listener;
			this.failure = failure;
		}

		@Override
		public void run() {
			this.failure = null;
			try {
				this.listener.run();
			}
			catch (RuntimeException ex) {
				this.failure = ex;
				throw ex;
			}
		}

		// Both handlers throw an exception, so the container does not commit the batch.
		void abortIfLockFailed() {
			Exception last = this.failure;
			if (last == null) {
				return;
			}
			boolean namesRecord = ListenerFailures.causes(last)
				.anyMatch(BatchListenerFailedException.class::isInstance);
			if (ListenerFailures.requiresRetry(last, this.container)) {
				// Without a record, the handler would repeat later failures of any kind.
				pass(namesRecord ? last : new BatchListenerFailedException("A lock is unavailable", last, 0),
						RetryingErrorHandler.this.retries);
			}
			else if (!namesRecord && this.records.count() > 1) {
				ListenerFailures.findDuplicate(last).ifPresent((duplicate) -> stop(last, duplicate));
			}
		}

		private void stop(Exception last, Throwable duplicate) {
			logger.error(
					"The Kafka listener '{}' is stopped, because its whole batch would be discarded for one duplicate."
							+ " In the listener, catch the exception of each record, and throw"
							+ " new BatchListenerFailedException(ex.getMessage(), ex, indexOfTheRecord). {}",
					this.container.getListenerId(), duplicate.getMessage());
			pass(last, new CommonContainerStoppingErrorHandler());
		}

		private void pass(Exception exception, CommonErrorHandler handler) {
			handler.handleBatch(exception, this.records, this.consumer, this.container, this.listener);
		}

	}

}
