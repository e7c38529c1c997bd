package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.held.HeldLocks;
import org.jspecify.annotations.Nullable;

/**
 * A call that is about to acquire locks and to run under them on the calling thread.
 *
 * @param location the method or API that makes the call, for messages
 * @param method the annotated method, or {@code null} for {@code LockTemplate}
 * @param targetClass the class of the method's bean, or {@code null} for
 * {@code LockTemplate}
 * @param locks the template that acquires the locks
 * @param requests the locks, at least one
 * @param kept the requests whose key is kept after successful work
 * @param configured the settings of a lock name that apply where a request has none
 */
public record BlockingCall(String location, @Nullable Method method, @Nullable Class<?> targetClass, LockTemplate locks,
		List<LockRequest> requests, List<LockRequest> kept, Function<String, LockSettings> configured) {

	String lockName() {
		return this.requests.get(0).key().name();
	}

	/** Returns whether all locks are semaphores, which prevent no lost update. */
	boolean isSemaphore() {
		return this.requests.stream()
			.map((request) -> (request.settings().permits() != null) ? request.settings().permits()
					: this.configured.apply(request.key().name()).permits())
			.allMatch((permits) -> permits != null && permits > 1);
	}

	/**
	 * Returns whether the caller already holds all the locks. The lock of an enclosing
	 * call does not count, because a parallel call may have written under it.
	 */
	boolean isReentry() {
		return this.requests.stream().allMatch((request) -> {
			LockOwner owner = (request.owner() != null) ? request.owner() : LockContext.owner();
			return this.locks.current(request).filter((lease) -> lease.owner() == owner).isPresent();
		});
	}

	/**
	 * Returns the leases of the {@link #kept} requests. Must be called directly after the
	 * acquisition, while they are the innermost ones.
	 */
	List<Lease> keptLeases(HeldLocks held) {
		if (this.kept.isEmpty()) {
			return List.of();
		}
		return (this.kept.size() == this.requests.size()) ? held.leases()
				: this.kept.stream().map(this.locks::current).flatMap(Optional::stream).toList();
	}

}
