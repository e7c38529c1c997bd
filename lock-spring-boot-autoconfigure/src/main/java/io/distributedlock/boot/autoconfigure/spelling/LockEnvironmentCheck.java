package io.distributedlock.boot.autoconfigure.spelling;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Warns of environment variables that look like properties of locks and set none: they
 * are misspelt, or in a form in which Spring Boot does not find them. Above all, it finds
 * an entry of {@code locks} only if the variable begins with
 * {@code DISTRIBUTEDLOCK_LOCKS_} and has no underscore within a name.
 * <p>
 * Whether a variable is used is not guessed: Spring Boot's own property source is asked
 * for each property that there is. That it was meant to be one is guessed, and an
 * application does not choose all of its variables (Kubernetes makes some for each
 * service). So what resembles nothing passes, and nothing fails the start.
 *
 * @param environment the environment
 * @param known the properties of this library
 */
record LockEnvironmentCheck(ConfigurableEnvironment environment, PropertyTree known) {

	private static final Logger logger = LoggerFactory.getLogger(LockEnvironmentCheck.class);

	private static final Pattern PREFIX = Pattern.compile("DISTRIBUTED_?LOCK_", Pattern.CASE_INSENSITIVE);

	private static final Pattern MADE_BY_KUBERNETES = Pattern
		.compile(".*_(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT(_\\d+_(TCP|UDP|SCTP)(_.*)?)?)");

	// What stands for the name of a lock where any will do.
	private static final String ANY = "any";

	void check() {
		for (ConfigurationPropertySource source : ConfigurationPropertySources
			.from(this.environment.getPropertySources())) {
			if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource variables) {
				Set<String> candidates = candidates(variables);
				if (!candidates.isEmpty()) {
					candidates.removeAll(used(source, candidates));
					candidates.forEach(this::warn);
				}
			}
		}
	}

	private static Set<String> candidates(SystemEnvironmentPropertySource variables) {
		Set<String> candidates = new TreeSet<>();
		for (String name : variables.getPropertyNames()) {
			if (PREFIX.matcher(name).lookingAt() && !MADE_BY_KUBERNETES.matcher(name).matches()) {
				candidates.add(name);
			}
		}
		return candidates;
	}

	/**
	 * Asks Spring Boot which of the variables set a property.
	 */
	private Set<String> used(ConfigurationPropertySource source, Set<String> candidates) {
		Set<String> used = new LinkedHashSet<>();
		for (ConfigurationPropertyName name : this.known.below(LockEntries.ROOT, namesOfLocks())) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property != null && property.getOrigin() instanceof PropertySourceOrigin origin) {
				String asked = origin.getPropertyName();
				String resolved = asked.replace('.', '_').replace('-', '_');
				candidates.stream()
					.filter((candidate) -> candidate.equals(asked) || candidate.equalsIgnoreCase(resolved))
					.forEach(used::add);
			}
		}
		for (ConfigurationPropertyName open : this.known.openBelow(LockEntries.ROOT, List.of(ANY))) {
			String letters = LockNames.canonical(open.toString());
			candidates.stream()
				.filter((candidate) -> LockNames.canonical(candidate).startsWith(letters))
				.forEach(used::add);
		}
		return used;
	}

	private Collection<String> namesOfLocks() {
		try {
			return Binder.get(this.environment)
				.bind(LockEntries.LOCKS, Bindable.mapOf(String.class, Object.class))
				.map(Map::keySet)
				.orElse(Set.of());
		}
		catch (BindException ex) {
			// Whoever needs the properties will say so better.
			logger.debug("Failed to bind the lock names", ex);
			return Set.of();
		}
	}

	private void warn(String variable) {
		String[] words = PREFIX.matcher(variable).replaceFirst("").split("_");
		boolean ofOneLock = words.length > 2 && words[0].equalsIgnoreCase("locks");
		String meant = ofOneLock ? nearestOfLock(words) : nearest(LockNames.canonical(String.join("", words)));
		if (meant != null) {
			logger.warn("The environment variable {} has no effect. Did you mean {}?", Printable.of(variable), meant);
		}
		else if (ofOneLock || Suggestions.among(propertiesOfLock(), String.join("", words)).isPresent()) {
			logger.warn("The environment variable {} has no effect. Write the lock name and"
					+ " the property name without dashes, dots or underscores, for"
					+ " example DISTRIBUTEDLOCK_LOCKS_STOCK_TTL for the lock 'stock'.", Printable.of(variable));
		}
	}

	private @Nullable String nearest(String letters) {
		List<String> names = this.known.below(LockEntries.ROOT, List.of())
			.stream()
			.map((name) -> name.subName(1).toString())
			.toList();
		return names.stream()
			.filter((name) -> LockNames.canonical(name).equals(letters + "enabled"))
			.findFirst()
			.or(() -> Suggestions.among(names, letters))
			.map((name) -> variable(LockEntries.ROOT.append(name)))
			.orElse(null);
	}

	private List<String> propertiesOfLock() {
		return this.known.below(LockEntries.ROOT, List.of(ANY))
			.stream()
			.filter(LockEntries.LOCKS::isAncestorOf)
			.map((name) -> name.subName(LockEntries.LOCKS.getNumberOfElements() + 1).toString())
			.toList();
	}

	/**
	 * The name of the lock may have several words, and so may the property.
	 */
	private @Nullable String nearestOfLock(String[] words) {
		List<String> properties = propertiesOfLock();
		for (int end = 2; end < words.length; end++) {
			String lock = LockNames.canonical(String.join("", List.of(words).subList(1, end)));
			String rest = LockNames.canonical(String.join("", List.of(words).subList(end, words.length)));
			Optional<String> meant = Suggestions.among(properties, rest);
			if (meant.isPresent()) {
				return variable(LockEntries.LOCKS.append(lock).append(meant.get()));
			}
		}
		return null;
	}

	// The form that Spring Boot reads everywhere: no dashes, and one underscore per dot.
	static String variable(ConfigurationPropertyName name) {
		StringBuilder variable = new StringBuilder();
		for (int i = 0; i < name.getNumberOfElements(); i++) {
			variable.append((i > 0) ? "_" : "").append(name.getElement(i, Form.UNIFORM).toUpperCase(Locale.ROOT));
		}
		return variable.toString();
	}

}
