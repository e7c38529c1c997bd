package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.spring.held.OptionalLock;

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

	static final boolean HIBERNATE = isPresent("org.springframework.orm.jpa.EntityManagerHolder")
			&& isPresent("org.hibernate.Session");

	private final List<RememberedReads> kinds;

	private EarlierReads(List<RememberedReads> kinds) {
		this.kinds = kinds;
	}

	/**
	 * Looks for libraries that remember what was read.
	 * @return what forgets it; does nothing if there are none
	 */
	public static EarlierReads detect() {
		List<RememberedReads> kinds = new ArrayList<>();
		if (isPresent("org.springframework.transaction.support.TransactionSynchronizationManager")) {
			if (HIBERNATE) {
				HibernateObserver.startRecording();
				kinds.add(new HibernateReads());
			}
			if (isPresent("org.mybatis.spring.SqlSessionHolder")) {
				kinds.add(new MyBatisReads());
			}
		}
		return new EarlierReads(List.copyOf(kinds));
	}

	/**
	 * Repeats the comparison if the application has selected another database for the
	 * transaction that is about to begin.
	 */
	public static void beforeTransaction() {
		if (HIBERNATE) {
			RoutedSession.beforeTransaction();
		}
	}

	private static boolean isPresent(String type) {
		return ClassUtils.isPresent(type, EarlierReads.class.getClassLoader());
	}

	@Override
	public void accept(Lease lease) {
		if (this.kinds.isEmpty() || OptionalLock.isAcquiring()) {
			return;
		}
		// A copy, since reading may bind resources.
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			for (RememberedReads kind : this.kinds) {
				kind.forget(resource, lease.key());
			}
		}
	}

}
