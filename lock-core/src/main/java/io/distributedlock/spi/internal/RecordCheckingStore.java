package io.distributedlock.spi.internal;

import java.util.function.BiConsumer;

import io.distributedlock.spi.AttemptId;

/**
 * A store that checks between renewals whether its server still has the records of held
 * locks.
 */
public interface RecordCheckingStore {

	/**
	 * Registers the receiver of lost records.
	 * @param receiver receives the lock id and the attempt, which may have ended already;
	 * must not block
	 */
	void onLostRecord(BiConsumer<String, AttemptId> receiver);

}
