package io.distributedlock.boot.autoconfigure.spelling;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Combines the entries of {@code distributed-lock.locks} that spell one lock name in
 * different ways. Spring Boot binds {@code [OrderService.buy]} and
 * {@code orderservicebuy} as two map entries, of which a lock would use only one.
 * <p>
 * Each setting is taken from the property source with the highest precedence. Within one
 * source, an entry prefers its own spelling. Different names in brackets are not combined
 * with each other, so that locks with similar names can have different settings.
 *
 * @param <T> the type that an entry is bound to
 * @param type that type
 * @param validator throws an exception if the settings of an entry conflict
 * @param placeholders resolves the placeholders in values
 * @param warnings receives the warnings
 */
record LockEntries<T>(Class<T> type, Consumer<T> validator, PlaceholdersResolver placeholders,
		Consumer<String> warnings) {

	static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("distributed-lock");

	static final ConfigurationPropertyName LOCKS = ROOT.append("locks");

	private static final int NAME = LOCKS.getNumberOfElements();

	/**
	 * Returns the entries, each with the settings of all its spellings.
	 * @param bound the entries as Spring Boot has bound them
	 */
	Map<Object, Object> combine(Map<?, ?> bound, Iterable<ConfigurationPropertySource> sources) {
		Map<String, List<Spelling>> byLock = new LinkedHashMap<>();
		for (ConfigurationPropertySource source : sources) {
			settings(source).map(Spelling::of)
				.distinct()
				.forEach((spelling) -> byLock
					.computeIfAbsent(LockNames.canonical(spelling.key()), (lock) -> new ArrayList<>())
					.add(spelling));
		}
		Map<Object, Object> combined = new LinkedHashMap<>(bound);
		combined.replaceAll((key, entry) -> {
			String name = LockNames.decoded(key.toString());
			List<Spelling> spellings = applicable(name, byLock.getOrDefault(LockNames.canonical(name), List.of()));
			return (spellings.size() > 1) ? bind(spellings, sources, entry) : entry;
		});
		return combined;
	}

	private static Stream<ConfigurationPropertyName> settings(ConfigurationPropertySource source) {
		return (source instanceof IterableConfigurationPropertySource names)
				? names.stream().filter((name) -> LOCKS.isAncestorOf(name) && name.getNumberOfElements() > NAME + 1)
				: Stream.empty();
	}

	private static List<Spelling> applicable(String key, List<Spelling> spellings) {
		boolean severalLocks = spellings.stream().filter(Spelling::bracketed).distinct().count() > 1;
		return spellings.stream()
			.distinct()
			.filter((spelling) -> !severalLocks || !spelling.bracketed() || spelling.key().equals(key))
			.sorted(Comparator.comparing((spelling) -> !spelling.key().equals(key)))
			.toList();
	}

	private Object bind(List<Spelling> spellings, Iterable<ConfigurationPropertySource> sources, Object uncombined) {
		List<ConfigurationPropertySource> views = new ArrayList<>();
		try {
			for (ConfigurationPropertySource source : sources) {
				spellings.forEach((spelling) -> views.add(source.withPrefix(spelling.prefix())));
				warnOfConflicts(source, spellings);
			}
			T entry = new Binder(views, this.placeholders).bindOrCreate("", Bindable.of(this.type),
					new LockValues(BindHandler.DEFAULT, ConfigurationPropertyName.EMPTY));
			this.validator.accept(entry);
			warnOfSeveralSpellings(spellings, sources);
			return entry;
		}
		catch (RuntimeException ex) {
			this.warnings.accept(spellings.stream().map(Spelling::prefix).sorted().collect(Collectors.joining(" and "))
					+ " name the same lock, but their settings cannot be combined, so the lock uses only one of these"
					+ " entries. " + ex.getMessage());
			return uncombined;
		}
	}

	/**
	 * The spellings could be meant for different locks, except that of an environment
	 * variable, which cannot contain the exact name.
	 */
	private void warnOfSeveralSpellings(List<Spelling> spellings, Iterable<ConfigurationPropertySource> sources) {
		Map<String, String> written = new TreeMap<>();
		for (ConfigurationPropertySource source : sources) {
			if (!(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
				settings(source).map(Spelling::of)
					.filter(spellings::contains)
					.forEach((spelling) -> written.putIfAbsent(spelling.key(), spelling.prefix()));
			}
		}
		if (written.size() > 1) {
			this.warnings.accept(String.join(" and ", written.values()) + " are treated as one lock, and their settings"
					+ " are combined. If they are different locks, write each name in brackets. Otherwise use one spelling.");
		}
	}

	private void warnOfConflicts(ConfigurationPropertySource source, List<Spelling> spellings) {
		Map<ConfigurationPropertyName, ConfigurationProperty> first = new LinkedHashMap<>();
		for (ConfigurationPropertyName name : settings(source).filter((each) -> spellings.contains(Spelling.of(each)))
			.toList()) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property == null) {
				continue;
			}
			ConfigurationProperty other = first.putIfAbsent(name.subName(NAME + 1), property);
			if (other != null && !other.getValue().toString().equals(property.getValue().toString())) {
				this.warnings.accept("'" + other.getName() + "' and '" + name + "' set the same property of the same"
						+ " lock to different values in one property source. Remove one of them.");
			}
		}
	}

	/**
	 * One way to write a lock name.
	 *
	 * @param key the key in the map
	 * @param bracketed whether it is written in brackets
	 * @param prefix the beginning of the names of its properties
	 */
	private record Spelling(String key, boolean bracketed, String prefix) {

		static Spelling of(ConfigurationPropertyName setting) {
			ConfigurationPropertyName entry = setting.chop(NAME + 1);
			String key = entry.getLastElement(Form.ORIGINAL);
			boolean bracketed = entry.isLastElementIndexed();
			return new Spelling(LockNames.decoded(key), bracketed,
					LOCKS + (bracketed ? "[" + key + "]" : "." + entry.getLastElement(Form.DASHED)));
		}

	}

}
