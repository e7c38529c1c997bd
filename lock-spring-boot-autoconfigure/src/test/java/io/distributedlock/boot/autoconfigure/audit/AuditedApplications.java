package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockContext;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.InvalidDistributedLockException;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Applications with the in-memory store, for the tests of the audit.
 */
public final class AuditedApplications {

	public static final String WARNING = "@DistributedLock may not work as intended on ";

	public static final String STRICT = "distributed-lock.audit.fail-on-warning=true";

	private AuditedApplications() {
	}

	public static ApplicationContextRunner runner() {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.withPropertyValues("distributed-lock.store=memory");
	}

	/**
	 * Returns the sorted keys of the locks that the current call holds.
	 */
	public static List<String> heldLocks() {
		return LockContext.leases().stream().map((lease) -> lease.key().id()).sorted().toList();
	}

	/**
	 * Returns the definite mistakes that failed the startup of an application.
	 */
	public static String errors(AssertableApplicationContext context) {
		assertThat(context).hasFailed();
		InvalidDistributedLockException failure = Stream
			.iterate(context.getStartupFailure(), Objects::nonNull, Throwable::getCause)
			.filter(InvalidDistributedLockException.class::isInstance)
			.map(InvalidDistributedLockException.class::cast)
			.findFirst()
			.orElseThrow(() -> new AssertionError("Another failure", context.getStartupFailure()));
		return failure.problem().contains("\n") ? failure.problem()
			.lines()
			.filter((line) -> line.startsWith(" - ") && !line.contains("(warning)"))
			.collect(Collectors.joining("\n")) : failure.getMessage();
	}

	/**
	 * Returns the first lines of the audit's warnings.
	 */
	public static List<String> warnings(CharSequence log) {
		return log.toString().lines().filter((line) -> line.contains(WARNING)).toList();
	}

}
