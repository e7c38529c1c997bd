package io.distributedlock.boot.autoconfigure.spelling;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Finds properties of this library below a misspelt prefix, such as
 * {@code distributed-locks} or {@code spring.distributed-lock}.
 * <p>
 * Another library may own such a prefix. A prefix is therefore reported only if no bean
 * is bound to it, and if at least half of its properties exist in this library.
 *
 * @param known the properties of this library
 * @param isBound tests whether a bean of the application is bound to a property
 */
record LockPrefixCheck(PropertyTree known, Predicate<ConfigurationPropertyName> isBound) {

	private static final String ROOT_LETTERS = "distributedlock";

	/** Returns a warning for each property with a misspelt prefix. */
	List<String> check(IterableConfigurationPropertySource source) {
		boolean variables = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
		Map<ConfigurationPropertyName, List<ConfigurationPropertyName>> byPrefix = new LinkedHashMap<>();
		for (ConfigurationPropertyName name : source) {
			ConfigurationPropertyName prefix = misspeltPrefix(name, variables);
			if (prefix != null && !this.isBound.test(name)) {
				byPrefix.computeIfAbsent(prefix, (absent) -> new ArrayList<>()).add(name);
			}
		}
		List<String> warnings = new ArrayList<>();
		byPrefix.forEach((prefix, names) -> {
			List<String> found = names.stream()
				.flatMap((name) -> meant(name.subName(prefix.getNumberOfElements()), variables)
					.map((meant) -> warning(name, meant, variables))
					.stream())
				.toList();
			if (found.size() * 2 >= names.size()) {
				warnings.addAll(found);
			}
		});
		return warnings;
	}

	private static @Nullable ConfigurationPropertyName misspeltPrefix(ConfigurationPropertyName name,
			boolean variable) {
		int elements = name.getNumberOfElements();
		if (elements < 2 || LockEntries.ROOT.isAncestorOf(name)) {
			return null;
		}
		int start = name.getElement(0, Form.UNIFORM).equals("spring") ? 1 : 0;
		String letters = "";
		for (int end = start + 1; end <= start + 2 && end < elements; end++) {
			letters += name.getElement(end - 1, Form.UNIFORM);
			if (LockNames.resembles(letters, ROOT_LETTERS)) {
				// DISTRIBUTED_LOCK_ is a valid prefix of environment variables.
				return (variable && start == 0 && letters.equals(ROOT_LETTERS)) ? null : name.chop(end);
			}
		}
		return null;
	}

	private Optional<ConfigurationPropertyName> meant(ConfigurationPropertyName rest, boolean variable) {
		if (this.known.isValue(rest, 0)) {
			return Optional.of(LockEntries.ROOT.append(rest));
		}
		// In a variable, an underscore may also stand for a dash.
		return !variable ? Optional.empty()
				: this.known
					.below(LockEntries.ROOT,
							(rest.getNumberOfElements() > 1) ? List.of(rest.getElement(1, Form.UNIFORM)) : List.of())
					.stream()
					.filter((name) -> LockNames.matches(name.subName(1).toString(), rest.toString()))
					.findFirst();
	}

	private static String warning(ConfigurationPropertyName name, ConfigurationPropertyName meant, boolean variable) {
		return variable
				? "The environment variable " + LockEnvironmentCheck.variable(name) + " has no effect. Did you mean "
						+ LockEnvironmentCheck.variable(meant) + "?"
				: "The property '" + name + "' is ignored, because the prefix is '" + LockEntries.ROOT
						+ "'. Did you mean '" + meant + "'?";
	}

}
