package io.distributedlock.store.redis.recovery;

import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Passes through a changing collection of records over many periods. Not thread-safe.
 */
final class RecordCursor {

	private final Supplier<Collection<HeldRecord>> records;

	private Iterator<HeldRecord> rest = Collections.emptyIterator();

	private @Nullable HeldRecord current;

	RecordCursor(Supplier<Collection<HeldRecord>> records) {
		this.records = records;
	}

	/**
	 * Begins another pass if the previous one is complete.
	 */
	void resume() {
		if (this.current == null) {
			this.rest = this.records.get().iterator();
			moveOn();
		}
	}

	/**
	 * Offers the current record, and moves on if it is accepted.
	 * @return false if the pass is complete, or the record must be offered again
	 */
	boolean advance(Predicate<HeldRecord> accepts) {
		if (this.current == null || !accepts.test(this.current)) {
			return false;
		}
		moveOn();
		return true;
	}

	private void moveOn() {
		this.current = this.rest.hasNext() ? this.rest.next() : null;
	}

}
