package io.distributedlock.hook;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;

/**
 * Surrounds an acquisition for which the calling thread may wait.
 */
public interface BlockingWait {

	/**
	 * Runs an acquisition. An implementation may release its leases and repeat it.
	 * @param name the name of the first lock
	 * @param leases returns the leases of a result
	 */
	<T> T run(String name, Supplier<T> acquisition, Function<T, List<Lease>> leases);

}
