package io.distributedlock.boot.autoconfigure;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the entry of {@code distributed-lock.locks} for a lock name, in any spelling. */
final class EntryNames implements UnaryOperator<String> {

	private static final Logger logger = LoggerFactory.getLogger(EntryNames.class);

	private static final int MAX_CACHED_NAMES = 1000;

	private final Map<String, String> cache = new ConcurrentHashMap<>();

	private final Map<String, LockSettings> entries;

	EntryNames(Map<String, LockSettings> entries) {
		this.entries = entries;
	}

	@Override
	public String apply(String name) {
		String entry = this.cache.get(name);
		if (entry == null) {
			entry = LockNames.entryFor(name, this.entries.keySet()).orElse(name);
			if (this.cache.size() < MAX_CACHED_NAMES && this.cache.putIfAbsent(name, entry) == null
					&& !entry.equals(name)) {
				logger.info("Lock '{}' uses the settings in {}", Printable.of(name), LockNames.property(entry, "*"));
			}
		}
		return entry;
	}

}
