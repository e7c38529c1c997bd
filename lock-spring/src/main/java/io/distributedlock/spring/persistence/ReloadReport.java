package io.distributedlock.spring.persistence;

import java.util.Set;

import io.distributedlock.LockKey;
import io.distributedlock.text.Printable;
import org.hibernate.engine.spi.EntityEntry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.orm.ObjectOptimisticLockingFailureException;

/**
 * The messages of the reload for one lock.
 */
final class ReloadReport {

	private static final Logger logger = LoggerFactory.getLogger(HibernateReads.class);

	/** The number of entities above which the comparison causes a warning. */
	private static final int MANY = 100;

	private final LockKey key;

	/** The warnings that were already logged for any lock. */
	private final Set<String> logged;

	private boolean severalDatabases;

	ReloadReport(LockKey key, Set<String> logged) {
		this.key = key;
		this.logged = logged;
	}

	void compared(int entities) {
		if (entities > MANY && this.logged.add("many")) {
			logger.atWarn()
				.addKeyValue("lock.key", this.key)
				.log("{} entities that were loaded before the lock '{}' was acquired were compared with the database"
						+ " while the lock was held, which delays waiting callers. In a long loop, call"
						+ " EntityManager.clear() after each locked call, and flush() before it inside a transaction."
						+ " If the lock protects no entity, set distributed-lock.locks[{}].forget-earlier-reads=false."
						+ " (This warning is logged once.)", entities, this.key.toDisplayString(),
						Printable.of(this.key.name()));
		}
	}

	void otherDatabase() {
		this.severalDatabases = true;
		if (this.logged.add("routing")) {
			logger.atWarn()
				.addKeyValue("lock.key", this.key)
				.log("A persistence context uses several databases around the lock '{}', so entities that were"
						+ " loaded before the lock can be reloaded from another database. This is correct for a"
						+ " replica and its primary. If the databases have unrelated rows with the same id, set"
						+ " spring.jpa.open-in-view=false. (This warning is logged once.)", this.key.toDisplayString());
		}
	}

	void deleted(EntityEntry entry) {
		logger.debug("{} was deleted before the lock '{}' was acquired", entry.getEntityKey(),
				this.key.toDisplayString());
	}

	RuntimeException conflict(EntityEntry entry, String what) {
		String entity = entry.getEntityName();
		return new ObjectOptimisticLockingFailureException(entity, entry.getId(), entity + " with id " + entry.getId()
				+ " " + what + " by another transaction after this thread loaded"
				+ " it and before this thread acquired the lock '" + this.key.toDisplayString()
				+ "'. This thread has also modified the entity, and saving it would overwrite"
				+ " the other change. Load and modify the protected entities inside the locked method."
				+ (this.severalDatabases
						? " The request has selected several databases, so set the routing key before the lock is acquired."
						: " The whole request can be retried."),
				null);
	}

}
