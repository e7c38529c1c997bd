package io.distributedlock.boot.autoconfigure.spelling;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.spelling.PropertyTree.Unknown;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * Finds the property that an unknown name probably stands for. A suggestion always
 * exists, and is either a synonym or differs only by a typing error. A merely similar
 * name is not suggested, because it may mean something else.
 *
 * @param known the properties of this library
 */
record Suggestions(PropertyTree known) {

	/**
	 * The names that Redisson, Lock4j, ShedLock, Spring Integration and similar libraries
	 * use for a setting.
	 */
	private static final Map<String, List<String>> SYNONYMS = Map.of("ttl",
			List.of("lease", "lease-time", "lease-duration", "lease-timeout", "expire", "expire-time", "expire-after",
					"expiry", "expiration", "time-to-live", "watchdog-timeout", "lock-watchdog-timeout"),
			"wait-time", List.of("wait", "wait-timeout", "acquire-timeout", "max-wait", "max-wait-time"), "max-hold",
			List.of("lock-at-most-for", "default-lock-at-most-for", "max-hold-time"), "min-hold",
			List.of("lock-at-least-for", "default-lock-at-least-for", "min-hold-time"), "renew",
			List.of("renewal", "auto-renew", "auto-renewal", "watchdog"), "prefix",
			List.of("key-prefix", "lock-key-prefix"), "redis.prefix", List.of("key-prefix", "lock-key-prefix"), "table",
			List.of("table-name"), "needs.critical", List.of("critical"), "needs.survive", List.of("survive"));

	/** Returns the existing property that the name stands for, which may be itself. */
	Optional<ConfigurationPropertyName> forProperty(ConfigurationPropertyName name) {
		Unknown unknown = this.known.unknown(name, LockEntries.ROOT.getNumberOfElements()).orElse(null);
		if (unknown == null) {
			return Optional.of(name).filter(this::exists);
		}
		ConfigurationPropertyName parent = name.chop(unknown.index());
		ConfigurationPropertyName rest = name.subName(unknown.index() + 1);
		String element = name.getElement(unknown.index(), Form.ORIGINAL);
		Stream<ConfigurationPropertyName> renamed = synonymsOf(element)
			.map((synonym) -> parent.append(synonym).append(rest))
			.filter(this::exists);
		Optional<ConfigurationPropertyName> found = renamed.findFirst()
			.or(() -> LockNames.misspelt(element, unknown.candidates())
				.flatMap((meant) -> forProperty(parent.append(meant).append(rest))));
		if (found.isEmpty() && parent.equals(LockEntries.ROOT) && !rest.isEmpty()) {
			// The name of a lock, without "locks".
			return forProperty(LockEntries.LOCKS.append(name.subName(unknown.index())));
		}
		return found;
	}

	/** Returns whether the name is that of a value, and not of a group of properties. */
	boolean exists(ConfigurationPropertyName name) {
		return this.known.isValue(name, LockEntries.ROOT.getNumberOfElements());
	}

	/**
	 * Selects the name that some text stands for, ignoring case and punctuation.
	 * @param names the existing names
	 */
	static Optional<String> among(Collection<String> names, String text) {
		return synonymsOf(text).filter(names::contains).findFirst().or(() -> LockNames.misspelt(text, names));
	}

	private static Stream<String> synonymsOf(String text) {
		return SYNONYMS.entrySet()
			.stream()
			.filter((entry) -> entry.getValue().stream().anyMatch((synonym) -> LockNames.matches(synonym, text)))
			.map(Map.Entry::getKey)
			.sorted();
	}

}
