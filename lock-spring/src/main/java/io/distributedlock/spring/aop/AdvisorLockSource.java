package io.distributedlock.spring.aop;

import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.spring.job.LockSource;
import io.distributedlock.spring.job.MethodLock;

/**
 * Provides the annotations that the lock advisor has parsed. For the auto-configuration,
 * not for applications.
 *
 * @param advisor supplies the advisor, which is not created before the first annotated
 * bean
 */
public record AdvisorLockSource(Supplier<DefaultDistributedLockAdvisor> advisor) implements LockSource {

	@Override
	public List<MethodLock> locksOf(Class<?> type) {
		return LockAnnotations.elements(type).isEmpty() ? List.of() : this.advisor.get().source().inspect(type).locks();
	}

	@Override
	public boolean isEnabled() {
		return this.advisor.get().isEnabled();
	}

}
