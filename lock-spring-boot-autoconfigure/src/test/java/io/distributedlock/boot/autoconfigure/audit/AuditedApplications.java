package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;

import io.distributedlock.LockContext;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.task.TaskDecorator;

/**
 * Applications with the in-memory store, for the tests of the audit.
 */
public final class AuditedApplications {

	public static final String WARNING = "@DistributedLock does not protect ";

	public static final String STRICT = "distributed-lock.audit.fail-on-warning=true";

	private AuditedApplications() {
	}

	public static ApplicationContextRunner runner() {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withBean(TaskDecorator.class, () -> (task) -> task)
			.withPropertyValues("distributed-lock.store=memory");
	}

	/**
	 * Returns the sorted keys of the locks that the current call holds.
	 */
	public static List<String> heldLocks() {
		return LockContext.leases().stream().map((lease) -> lease.key().id()).sorted().toList();
	}

	/**
	 * Returns the first lines of the audit's warnings.
	 */
	public static List<String> warnings(CharSequence log) {
		return log.toString().lines().filter((line) -> line.contains(WARNING)).toList();
	}

}
