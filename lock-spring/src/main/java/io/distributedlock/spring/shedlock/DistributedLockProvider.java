package io.distributedlock.spring.shedlock;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.Internals;
import io.distributedlock.job.JobRetry;
import io.distributedlock.spring.job.JobLifecycle;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;

/**
 * ShedLock's locks, kept in the stores of this library. All of ShedLock's contract holds:
 * a lock is not waited for, lasts for {@code lockAtLeastFor} also if the work ends sooner
 * or its instance dies, and ends with {@code lockAtMostFor} whatever the work does, since
 * it is not renewed. Every lock is an owner of its own: the thread that holds one does
 * not get it a second time.
 * <p>
 * A {@code lockAtMostFor} below {@link LockSettings#MIN_TTL} is raised to it. An outage
 * is thrown as {@link io.distributedlock.LockStoreException} and never answered with an
 * empty result, which would mean that another instance does the work. The provider waits
 * for a connection of a busy pool for up to 30 seconds, but not beyond
 * {@code lockAtLeastFor}.
 * <p>
 * Safe for use by many threads.
 */
public final class DistributedLockProvider implements ExtensibleLockProvider, BeanFactoryAware {

	/** Name of all locks, unless given otherwise. */
	public static final String DEFAULT_NAME = "shedlock";

	private static final StackWalker CALLS = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

	/** There may be providers around this one. */
	private static final int MOST_CALLS = 20;

	private final LockTemplate locks;

	private final String name;

	private volatile @Nullable BeanFactory beanFactory;

	/**
	 * Makes a provider whose locks have the name {@value #DEFAULT_NAME}.
	 * @param locks takes the locks
	 */
	public DistributedLockProvider(LockTemplate locks) {
		this(locks, DEFAULT_NAME);
	}

	/**
	 * Makes a provider.
	 * @param locks takes the locks
	 * @param name what all locks are called; ShedLock's name is their key
	 * @throws IllegalArgumentException if the name is not usable
	 */
	public DistributedLockProvider(LockTemplate locks, String name) {
		this.locks = Objects.requireNonNull(locks, "locks");
		this.name = LockKey.of(name).name();
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	@Override
	public Optional<SimpleLock> lock(LockConfiguration configuration) {
		LockRequest request = request(configuration, LockOwner.create("shedlock"));
		LockRequest attempt = isForTask() ? request.asWork() : request;
		return new JobRetry(List.of(attempt), Duration.ZERO, () -> JobLifecycle.isStopped(this.beanFactory))
			.acquire(() -> this.locks.tryAcquire(attempt))
			.map((lease) -> new LeaseLock(this, configuration, lease));
	}

	/**
	 * A task that ShedLock runs is unlocked when it is over, so that an application that
	 * ends waits for it. Whoever calls this provider himself may leave the lock to its
	 * time.
	 */
	private static boolean isForTask() {
		return CALLS.walk((calls) -> calls.limit(MOST_CALLS)
			.anyMatch((call) -> LockingTaskExecutor.class.isAssignableFrom(call.getDeclaringClass())));
	}

	/**
	 * Gives a lock new limits, counted from now. The limits it has are never shortened.
	 * @return empty if the lock is lost
	 */
	Optional<SimpleLock> extend(LockConfiguration configuration, Lease lease) {
		if (!lease.isHeld()) {
			return Optional.empty();
		}
		try {
			// It takes the later end of a min-hold. Who has lost a lock does not get it
			// anew.
			Optional<Lease> nested = this.locks.tryAcquire(request(configuration, lease.owner()));
			nested.ifPresent((more) -> extend(more, configuration.getLockAtMostFor()));
			return nested.map((more) -> {
				lease.release();
				return new LeaseLock(this, configuration, more);
			});
		}
		catch (LockLostException ex) {
			return Optional.empty();
		}
	}

	private static void extend(Lease nested, Duration lockAtMostFor) {
		try {
			nested.extend(atLeastMinimum(lockAtMostFor));
		}
		catch (RuntimeException ex) {
			nested.release();
			throw ex;
		}
	}

	private LockRequest request(LockConfiguration configuration, LockOwner owner) {
		// The max-hold plays no part where nothing is renewed, but may not be below the
		// min-hold.
		return Internals.ACCESS.asManaged(LockRequest.of(this.name, configuration.getName()).asGlobal())
			.withOwner(owner)
			.withWaitTime(Duration.ZERO)
			.withRenew(false)
			.withPermits(1)
			.withTtl(atLeastMinimum(configuration.getLockAtMostFor()))
			.withMaxHold(LockSettings.MAX_DURATION)
			.withMinHold(configuration.getLockAtLeastFor());
	}

	private static Duration atLeastMinimum(Duration lockAtMostFor) {
		return (lockAtMostFor.compareTo(LockSettings.MIN_TTL) < 0) ? LockSettings.MIN_TTL : lockAtMostFor;
	}

}
