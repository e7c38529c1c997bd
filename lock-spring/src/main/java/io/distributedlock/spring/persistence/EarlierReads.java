package io.distributedlock.spring.persistence;

import java.util.List;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.held.OptionalLock;
import org.jspecify.annotations.Nullable;
import org.mybatis.spring.SqlSessionHolder;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Sees to it that what a thread reads under a lock is what was committed when it got the
 * lock. Persistence contexts and sessions that were opened before, around the lock (by
 * {@code spring.jpa.open-in-view} or by a transaction), remember what they have read and
 * would go on giving it.
 * <p>
 * It is called between the grant and the caller's work, on the caller's thread, and reads
 * through the same persistence context: so entities keep their identity, can still load
 * lazily in a view, and belong to the surrounding transaction.
 */
public final class EarlierReads implements Consumer<Lease> {

	private static final boolean MYBATIS = ClassUtils.isPresent("org.mybatis.spring.SqlSessionHolder",
			EarlierReads.class.getClassLoader());

	private final @Nullable HibernateReads hibernate = Classpath.HIBERNATE ? new HibernateReads() : null;

	/**
	 * Repeats the comparison if the application has selected another database for the
	 * transaction that is about to begin.
	 */
	public static void beforeTransaction() {
		if (Classpath.HIBERNATE) {
			RoutedSession.beforeTransaction();
		}
	}

	@Override
	public void accept(Lease lease) {
		if (this.hibernate == null && !MYBATIS || OptionalLock.isAcquiring()) {
			return;
		}
		// A copy, since reading may bind resources.
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			if (this.hibernate != null) {
				this.hibernate.forget(resource, lease.key());
			}
			// The local cache of MyBatis contains only results, and no changes.
			if (MYBATIS && resource instanceof SqlSessionHolder holder) {
				holder.getSqlSession().clearCache();
			}
		}
	}

}
