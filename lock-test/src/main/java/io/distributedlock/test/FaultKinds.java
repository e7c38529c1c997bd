package io.distributedlock.test;

import java.time.Duration;

import io.distributedlock.spi.StoreException;

/**
 * The results of the factory methods of {@link Fault}.
 */
final class FaultKinds {

	private FaultKinds() {
	}

	record None() implements Fault {
	}

	record DropRequest() implements Fault {
	}

	record DropReply() implements Fault {
	}

	record Delay(Duration time) implements Fault {
	}

	record FailBefore(StoreException cause) implements Fault {
	}

	record FailAfter(StoreException cause) implements Fault {
	}

	record HoldBack() implements Fault {
	}

}
