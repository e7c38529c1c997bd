package io.distributedlock.boot.autoconfigure.kafka;

import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;

import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.ContainerProperties.EOSMode;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DeliveryAttemptAware;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * The equivalent of {@link RetryingErrorHandler} for a container with transactions.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
final class RetryingRollbackProcessor<K, V> implements AfterRollbackProcessor<K, V>, DeliveryAttemptAware {

	private final DefaultAfterRollbackProcessor<K, V> retries = ListenerFailures
		.retryingAll(new DefaultAfterRollbackProcessor<K, V>(ListenerFailures.backOff()));

	private final DefaultAfterRollbackProcessor<K, V> original;

	RetryingRollbackProcessor(DefaultAfterRollbackProcessor<K, V> original) {
		this.original = original;
	}

	@Override
	public void process(List<ConsumerRecord<K, V>> records, Consumer<K, V> consumer, MessageListenerContainer container,
			Exception failure, boolean recoverable, EOSMode mode) {
		select(failure, container).process(records, consumer, container, failure, recoverable, mode);
	}

	@Override
	public void processBatch(ConsumerRecords<K, V> batch, List<ConsumerRecord<K, V>> records, Consumer<K, V> consumer,
			MessageListenerContainer container, Exception failure, boolean recoverable, EOSMode mode) {
		select(failure, container).processBatch(batch, records, consumer, container, failure, recoverable, mode);
	}

	private AfterRollbackProcessor<K, V> select(Exception failure, MessageListenerContainer container) {
		return ListenerFailures.requiresRetry(failure, container) ? this.retries : this.original;
	}

	@Override
	public int deliveryAttempt(TopicPartitionOffset record) {
		return ListenerFailures.deliveryAttempt(record, this.original, this.retries);
	}

	@Override
	public void clearThreadState() {
		this.original.clearThreadState();
		this.retries.clearThreadState();
	}

	@Override
	public boolean isProcessInTransaction() {
		return this.original.isProcessInTransaction();
	}

}
