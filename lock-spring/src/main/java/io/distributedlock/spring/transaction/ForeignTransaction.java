package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A kind of transaction that bypasses Spring's transaction managers, so that a lock
 * cannot wait for its commit.
 */
enum ForeignTransaction {

	DYNAMIC_DATASOURCE("com.baomidou.dynamic.datasource.tx.TransactionContext", "getXID",
			"com.baomidou.dynamic.datasource.annotation.DSTransactional"),

	SEATA("org.apache.seata.core.context.RootContext", "getBranchType",
			"org.apache.seata.spring.annotation.GlobalTransactional"),

	/** Its annotation on a locked method begins the transaction before the lock. */
	SEATA_1("io.seata.core.context.RootContext", "getBranchType", null);

	/** Seata 2 also contains the context of Seata 1, which delegates to its own. */
	private static final List<ForeignTransaction> PRESENT = Stream
		.of(DYNAMIC_DATASOURCE, (SEATA.state != null) ? SEATA : SEATA_1)
		.filter((kind) -> kind.state != null)
		.toList();

	private static final Set<String> SEPARATE = Set.of("REQUIRES_NEW", "NOT_SUPPORTED");

	/** Returns null outside a transaction. Absent if the library is not present. */
	private final @Nullable Method state;

	/** The annotation that takes effect inside the lock. */
	private final @Nullable String annotation;

	ForeignTransaction(String context, String getter, @Nullable String annotation) {
		ClassLoader loader = ForeignTransaction.class.getClassLoader();
		this.state = ClassUtils.isPresent(context, loader)
				? ClassUtils.getStaticMethod(ClassUtils.resolveClassName(context, loader), getter) : null;
		this.annotation = annotation;
	}

	/** Rejects a call that its lock cannot protect in the transaction of the thread. */
	static void check(BlockingCall call) {
		for (ForeignTransaction kind : PRESENT) {
			String problem = kind.problem(call);
			if (problem != null && !call.isReentry() && !kind.isSuspendedBy(call)) {
				throw new IllegalTransactionStateException(call.location() + " acquires the lock '"
						+ Printable.of(call.lockName()) + "' inside a transaction of " + problem
						+ " Move the lock to a method of another bean that calls the outermost transactional method."
						+ " If the lock protects no data of that transaction, acquire it in a method of another bean"
						+ " whose " + ((kind == DYNAMIC_DATASOURCE) ? "@DSTransactional" : "@GlobalTransactional")
						+ " has the propagation NOT_SUPPORTED.");
			}
		}
	}

	private @Nullable String problem(BlockingCall call) {
		Object current = (this.state != null) ? ReflectionUtils.invokeMethod(this.state, null) : null;
		if (current == null) {
			return null;
		}
		String early = ". The lock would be released before the commit, so the next holder could read stale data.";
		if (this == DYNAMIC_DATASOURCE) {
			return call.isSemaphore() ? null : "@DSTransactional" + early;
		}
		return switch (current.toString()) {
			case "XA" -> call.isSemaphore() ? null : "Seata in XA mode" + early;
			// The database commits before the release, but Seata can undo that commit.
			case "AT" -> call.kept().isEmpty() ? null
					: "Seata in AT mode. After a global rollback, keepFor would reject the retry.";
			default -> null;
		};
	}

	/** Returns whether the locked method suspends the transaction of its caller. */
	private boolean isSuspendedBy(BlockingCall call) {
		Method method = call.method();
		if (method == null || this.annotation == null) {
			return false;
		}
		return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
			.get(this.annotation)
			.getValue("propagation")
			.filter((propagation) -> SEPARATE.contains(propagation.toString()))
			.isPresent();
	}

}
