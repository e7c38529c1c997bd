package io.distributedlock.sample.run;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a request would distort the results of the current run.
 */
public class RunInProgressException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	RunInProgressException(@Nullable String name) {
		super(describe(name) + " Wait until it ends, and try again.");
	}

	private static String describe(@Nullable String name) {
		if (name == null) {
			return "Another instance is running a scenario or a load test, or the stock is being reset.";
		}
		return name.equals(CurrentRun.LOAD_TEST) ? "A load test is running."
				: "The scenario '" + name + "' is running.";
	}

}
