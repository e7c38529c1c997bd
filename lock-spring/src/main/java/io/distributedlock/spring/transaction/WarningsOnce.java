package io.distributedlock.spring.transaction;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each warning about the use of a lock once for each caller and lock name.
 */
public final class WarningsOnce {

	/** Limits the memory and the log if an application generates lock names. */
	private static final int MAX_WARNINGS = 1000;

	private final Set<List<String>> logged = ConcurrentHashMap.newKeySet();

	private final Logger logger;

	public WarningsOnce(String loggerName) {
		this.logger = LoggerFactory.getLogger(loggerName);
	}

	/**
	 * Logs a warning unless it was logged before.
	 * @param format the message, with a placeholder for the caller followed by one for
	 * the lock name
	 */
	public void warn(String lockName, String format, String caller) {
		if (this.logged.size() < MAX_WARNINGS && this.logged.add(List.of(format, caller, lockName))) {
			this.logger.atWarn()
				.addKeyValue("lock.name", Printable.of(lockName))
				.log(format + " (This warning is logged once.)", caller, Printable.of(lockName));
		}
	}

}
