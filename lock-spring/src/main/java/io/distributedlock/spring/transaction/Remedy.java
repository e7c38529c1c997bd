package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * What an application can do about a lock that is acquired inside a transaction.
 */
enum Remedy {

	MOVE_OUT("If the locked method may commit separately from its caller,"
			+ " call it outside that transaction, and move @Transactional to the locked method."),

	LOCK_FIRST("To keep one transaction, also put the same lock on the method that"
			+ " begins it, with the same name and key. " + MOVE_OUT.text),

	REORDER("A method of this name has begun the transaction before the lock. Remove the order of"
			+ " @EnableTransactionManagement, or set it above DistributedLockAdvisor.ORDER. If it has no order, the"
			+ " caller is an overloaded or recursive method, which must acquire this lock before its transaction.");

	private final String text;

	Remedy(String text) {
		this.text = text;
	}

	/** Spring names a transaction after the qualified method that begins it. */
	static Remedy of(BlockingCall call) {
		Method method = call.method();
		return (method != null && ClassUtils.getQualifiedMethodName(method, call.targetClass())
			.equals(TransactionSynchronizationManager.getCurrentTransactionName())) ? REORDER : LOCK_FIRST;
	}

	String text() {
		return this.text;
	}

}
