package io.distributedlock.engine;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.LockContext;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.time.EngineLog;

/**
 * Warns if the owner of a lease is a thread that runs parts of several requests in turn.
 */
final class InterleavingThreads {

	private static final int MAX_WARNINGS = 1000;

	private static final ClassValue<Boolean> INTERLEAVES = new ClassValue<>() {

		// The suffixes also match relocated copies, such as the Netty inside gRPC.
		@Override
		protected Boolean computeValue(Class<?> type) {
			String name = type.getName();
			return name.endsWith("reactor.core.scheduler.NonBlocking")
					|| name.endsWith("netty.util.concurrent.FastThreadLocalThread")
					|| name.endsWith("kotlinx.coroutines.scheduling.CoroutineScheduler$Worker")
					|| Arrays.stream(type.getInterfaces()).anyMatch(this::get)
					|| (type.getSuperclass() != null && get(type.getSuperclass()));
		}

	};

	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	void check(LockRequest request) {
		if (!request.isWork() && request.owner() == null && INTERLEAVES.get(Thread.currentThread().getClass())
				&& LockContext.boundOwner() == null && this.warned.size() < MAX_WARNINGS
				&& this.warned.add(request.key().name())) {
			EngineLog.logger.atWarn()
				.addKeyValue("lock.key", request.key().id())
				.log("Lock '{}' is requested for the thread '{}', which runs parts of several requests or coroutines."
						+ " If the code suspends or returns before it releases the lock, other callers on this thread"
						+ " re-enter the lock instead of being excluded. Use @DistributedLock,"
						+ " ReactiveLockTemplate.execute or acquireAsync. In Kotlin, write"
						+ " acquireAsync(request).await().use { ... }. This warning is logged once for each lock name.",
						request.key().toDisplayString(), Thread.currentThread().getName());
		}
	}

}
