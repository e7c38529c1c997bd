package io.distributedlock.spring.audit;

import java.util.Collection;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/**
 * A reason why an annotation does not take effect.
 *
 * @param location the affected class or method
 * @param problem what is wrong
 * @param action the remedy
 * @param fatal whether it fails startup even if warnings are allowed
 * @param cause the exception that revealed it, if any
 */
public record Finding(String location, String problem, String action, boolean fatal, @Nullable Throwable cause) {

	public static Finding error(String location, String problem, String action) {
		return new Finding(location, problem, action, true, null);
	}

	public static Finding warning(String location, String problem, String action) {
		return new Finding(location, problem, action, false, null);
	}

	/**
	 * Returns the locations of findings on one line.
	 */
	public static String locations(Collection<Finding> findings) {
		return findings.stream().map(Finding::location).distinct().sorted().collect(Collectors.joining(", "));
	}

	/**
	 * Returns findings as a list in which each begins a new line.
	 */
	public static String list(Collection<Finding> findings, Function<Finding, String> text) {
		return findings.stream()
			.map((finding) -> "%n - %s: %s".formatted(finding.location, text.apply(finding)))
			.sorted()
			.collect(Collectors.joining());
	}

}
