package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockRequest;
import io.distributedlock.hook.DeferrableLease.Deferral;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Decides, before a lock is acquired, how a call relates to the transactions of its
 * thread. The default methods apply if Spring's transaction support is not on the
 * classpath. As a listener, the rule reports locks that an adapter releases inside a
 * transaction.
 */
public interface TransactionRule extends LockListener {

	/**
	 * Checks a call and returns the scope to run it in once its locks are acquired.
	 * @throws io.distributedlock.LockNotAcquiredException if an earlier call in the same
	 * transaction has done the work and keeps the key
	 * @throws RuntimeException an {@code IllegalTransactionStateException} if the lock
	 * could not protect the call
	 */
	default CallScope enter(BlockingCall call) {
		return new CallScope(call);
	}

	/**
	 * Runs the acquisition of an annotated method, whose declared transaction decides
	 * which connection and which entities the method needs.
	 */
	default <T extends @Nullable Object> T acquire(BlockingCall call, Supplier<T> acquisition) {
		return acquisition.get();
	}

	/**
	 * Checks the acquisition of leases that the application closes itself, like
	 * {@link #enter}.
	 * @return the rule for their release, or {@code null} to release them immediately
	 */
	default @Nullable Deferral acquiring(BlockingCall call) {
		return null;
	}

	/**
	 * Checks a call whose critical section runs on other threads, and so outside the
	 * transactions of the calling thread.
	 */
	default void checkAsynchronous(String location, String lockName) {
	}

	/**
	 * Checks a reactive call that is subscribed to inside a reactive transaction. Its
	 * lock would be released before that transaction commits.
	 * @param writes whether that transaction is a read-write transaction
	 */
	default void checkReactive(ReactiveCall call, boolean writes) {
	}

	/**
	 * Runs the part of an asynchronous call that executes on the calling thread, and
	 * reports the outcome of the transactions that began and ended in it.
	 * @param leases the leases of the call, whose periods are stored before a commit
	 * @param committed receives true if one committed, and false if the method's own
	 * transaction was rolled back
	 */
	default <T extends @Nullable Object, E extends Throwable> T observe(Method method, List<Lease> leases,
			CallScope.Body<T, E> body, Consumer<Boolean> committed) throws E {
		return body.run();
	}

	/**
	 * Creates the rule.
	 * @param rejectsActive whether a call inside a transaction is rejected
	 * @param rejectsSnapshots whether a call that would read an old snapshot is rejected
	 * @param beans the source of transaction managers that methods name, if there is one
	 */
	static TransactionRule create(boolean rejectsActive, boolean rejectsSnapshots, @Nullable BeanFactory beans) {
		if (ClassUtils.isPresent("org.springframework.transaction.support.TransactionSynchronizationManager",
				TransactionRule.class.getClassLoader())) {
			return new SpringTransactionRule(rejectsActive, rejectsSnapshots, beans);
		}
		return new TransactionRule() {
		};
	}

	/**
	 * Returns whether this thread has a transaction or a persistence context.
	 */
	default boolean isBoundToThread() {
		return false;
	}

	/**
	 * A reactive call that is about to acquire locks.
	 *
	 * @param location the method or API that makes the call, for messages
	 * @param method the annotated method, or {@code null} for a template
	 * @param target the bean of that method
	 * @param requests the locks, at least one
	 */
	record ReactiveCall(String location, @Nullable Method method, @Nullable Object target, List<LockRequest> requests) {
	}

}
