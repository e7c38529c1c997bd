package io.distributedlock.engine;

import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.hook.AcquisitionHook;

/**
 * Creates hooks that implement one step.
 */
public final class Hooks {

	private Hooks() {
	}

	public static AcquisitionHook beforeAcquire(Runnable step) {
		return new AcquisitionHook() {
			@Override
			public void beforeAcquire() {
				step.run();
			}
		};
	}

	public static AcquisitionHook beforeWork(Consumer<Lease> step) {
		return new AcquisitionHook() {
			@Override
			public boolean prepares(String name) {
				return true;
			}

			@Override
			public void beforeWork(Lease lease) {
				step.accept(lease);
			}
		};
	}

}
