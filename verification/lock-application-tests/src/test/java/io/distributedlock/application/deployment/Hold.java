package io.distributedlock.application.deployment;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Keeps one unit of work running until the test releases it.
 */
final class Hold {

	private final Work work;

	private final Predicate<String> instances;

	private final AtomicBoolean running = new AtomicBoolean();

	private final List<BooleanSupplier> endConditions = new CopyOnWriteArrayList<>();

	Hold(Work work, Predicate<String> instances) {
		this.work = work;
		this.instances = instances;
	}

	Work work() {
		return this.work;
	}

	boolean capture(Work work, String instance) {
		return this.work == work && this.instances.test(instance) && this.running.compareAndSet(false, true);
	}

	boolean hasCaptured() {
		return this.running.get();
	}

	void release() {
		releaseWhen(() -> true);
	}

	/** The unit evaluates the condition itself, so a busy test cannot delay its end. */
	void releaseWhen(BooleanSupplier condition) {
		this.endConditions.add(condition);
	}

	boolean isReleased() {
		return this.endConditions.stream().anyMatch(BooleanSupplier::getAsBoolean);
	}

}
