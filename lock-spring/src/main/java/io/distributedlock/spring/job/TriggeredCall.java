package io.distributedlock.spring.job;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.job.TriggerMarker;
import io.distributedlock.spring.held.HeldLocks;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.AopProxyUtils;

/**
 * A call that the scheduler has made for a cron trigger. It becomes an attribute of the
 * invocation, so it follows the call to the thread of {@code @Async} and into retries,
 * but not into other calls that the job makes.
 */
public final class TriggeredCall {

	/** Takes over the trigger before other advice can move the call to another thread. */
	public static final MethodInterceptor FIRST_ADVICE = (invocation) -> {
		of(invocation);
		return invocation.proceed();
	};

	private static final Logger logger = LoggerFactory.getLogger(TriggeredCall.class);

	private static final String ATTRIBUTE = TriggeredCall.class.getName();

	private static final ThreadLocal<@Nullable Firing> currentFiring = new ThreadLocal<>();

	private final Job job;

	private final Object target;

	private final Firing firing;

	// Outer advice can proceed several times, for a retry or for each tenant.
	private final Set<List<LockKey>> claimed = ConcurrentHashMap.newKeySet();

	private TriggeredCall(Job job, Object target, Firing firing) {
		this.job = job;
		this.target = target;
		this.firing = firing;
	}

	static void fire(Runnable task, RecordingTrigger trigger, Jobs jobs) {
		currentFiring.set(new Firing(task.toString(), trigger, trigger.start(), jobs));
		try {
			task.run();
		}
		finally {
			currentFiring.remove();
		}
	}

	private static @Nullable TriggeredCall of(MethodInvocation invocation) {
		Object target = invocation.getThis();
		if (target == null || !(invocation instanceof ProxyMethodInvocation proxied)) {
			return null;
		}
		Firing firing = currentFiring.get();
		if (firing != null && invocation.getMethod().getParameterCount() == 0) {
			firing.jobs()
				.find(firing.task(), withoutProxies(target), invocation.getMethod().getName())
				.ifPresent((job) -> {
					currentFiring.remove();
					proxied.setUserAttribute(ATTRIBUTE, new TriggeredCall(job, withoutProxies(target), firing));
				});
		}
		return (TriggeredCall) proxied.getUserAttribute(ATTRIBUTE);
	}

	/**
	 * Returns the object behind any number of proxies.
	 */
	public static Object withoutProxies(Object bean) {
		Object target = AopProxyUtils.getSingletonTarget(bean);
		return (target != null) ? withoutProxies(target) : bean;
	}

	/**
	 * Acquires the locks of a scheduled method, unless another instance runs its trigger.
	 * @param invocation the call, which may also be a direct one
	 * @param locks acquires the marker of the trigger
	 * @param requests the locks of the call
	 * @param acquisition acquires those locks
	 * @return the locks, or nothing if the call must be skipped
	 */
	public static Optional<HeldLocks> acquire(MethodInvocation invocation, LockTemplate locks,
			List<LockRequest> requests, Supplier<HeldLocks> acquisition) {
		TriggeredCall call = of(invocation);
		List<LockKey> keys = requests.stream().map(LockRequest::key).toList();
		if (call == null || call.claimed.contains(keys)) {
			return Optional.of(acquisition.get());
		}
		Optional<HeldLocks> held = call.claim(locks, requests, acquisition);
		held.ifPresent((acquired) -> call.claimed.add(keys));
		return held;
	}

	/**
	 * Returns the result of a skipped call. The scheduler ignores it, but the proxy
	 * rejects null for a primitive type.
	 */
	public static @Nullable Object skippedResult(Method method) {
		Class<?> type = method.getReturnType();
		return (type.isPrimitive() && type != void.class) ? Array.get(Array.newInstance(type, 1), 0) : null;
	}

	private Optional<HeldLocks> claim(LockTemplate locks, List<LockRequest> requests, Supplier<HeldLocks> acquisition) {
		RecordingTrigger trigger = this.firing.trigger();
		Instant time = trigger.latest(this.firing.planned());
		List<String> identities = this.firing.jobs().identify(this.job, trigger.getExpression());
		this.job.recordTrigger(time);
		this.job.requireOnlyObject(this.target, requests.stream().map(LockRequest::key).toList(), time);
		Optional<TriggerMarker> marker;
		try {
			marker = TriggerMarker.claim(locks, requests, identities, time, trigger.after(time));
		}
		catch (LockStoreException ex) {
			return Optional.of(starting(time, acquireLocally(acquisition, ex)));
		}
		if (marker.isEmpty()) {
			logger.debug("Skipped {}, because another instance runs the trigger of {}", this.job.location(), time);
		}
		return marker.map((claim) -> starting(time, acquireUnder(claim, acquisition)));
	}

	// The marker is kept before the method starts, so a failed run is not repeated.
	private static HeldLocks acquireUnder(TriggerMarker marker, Supplier<HeldLocks> acquisition) {
		HeldLocks held;
		try {
			held = acquisition.get();
		}
		catch (RuntimeException | Error ex) {
			marker.cancel();
			throw ex;
		}
		marker.keep();
		return held;
	}

	// Without a marker, only a job that is configured for local locks may run.
	private HeldLocks acquireLocally(Supplier<HeldLocks> acquisition, LockStoreException outage) {
		if (this.job.isLocalDuringOutage()) {
			HeldLocks held = acquisition.get();
			if (held.leases().stream().anyMatch(Lease::isDegraded)) {
				return held;
			}
			held.leases().forEach(CancellableMinHold::cancel);
			held.release();
		}
		throw outage;
	}

	private HeldLocks starting(Instant time, HeldLocks held) {
		this.job.recordRun(time);
		logger.info("Running {} for the trigger of {}", this.job.location(), time);
		return held;
	}

	private record Firing(String task, RecordingTrigger trigger, Instant planned, Jobs jobs) {
	}

}
