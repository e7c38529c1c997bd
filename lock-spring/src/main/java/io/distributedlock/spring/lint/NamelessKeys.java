package io.distributedlock.spring.lint;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.lint.KeyNotes.Subject;
import io.distributedlock.text.Printable;

import org.springframework.util.StringUtils;

/**
 * Derives what a lock that is named after its method appears to protect: the constant
 * text around its key or, without such text, the key within its class.
 */
final class NamelessKeys {

	private static final Pattern SUFFIX = Pattern.compile("\\+\\s*'([^']+)'\\s*$");

	private static final Pattern METHOD = Pattern.compile("(?<![.\\w#])(#root\\.)?(method|getMethod)(Name)?\\b");

	private static final int MAX_NAME_LENGTH = 64;

	private NamelessKeys() {
	}

	static List<Subject> subjects(List<LockExpression> parts, List<LockExpression> lockAll, ExpressionSite site) {
		Stream<List<LockExpression>> keys = parts.isEmpty() ? lockAll.stream().map(List::of) : Stream.of(parts);
		return keys.flatMap((key) -> subject(key, site).stream()).distinct().toList();
	}

	private static Optional<Subject> subject(List<LockExpression> key, ExpressionSite site) {
		String source = key.stream()
			.map((part) -> String.valueOf(part.analysis().source()))
			.collect(Collectors.joining(", "));
		// A key with the name of its method is separate on purpose.
		if (key.get(0).analysis().source() == null || METHOD.matcher(source.replaceAll("'[^']*'", "")).find()) {
			return Optional.empty();
		}
		String prefix = key.get(0).analysis().prefix();
		String name = SharedLocks.words(prefix);
		if (name.isEmpty()) {
			return Optional.of(new Subject(
					"the key " + Printable.of(site.variables().normalize(source)) + " in "
							+ site.targetClass().getName(),
					StringUtils.uncapitalize(site.targetClass().getSimpleName())));
		}
		Matcher suffix = SUFFIX.matcher(source);
		return Optional.of(new Subject(
				"keys that start with '" + Printable.of(prefix) + "'"
						+ (suffix.find() ? " and end with '" + Printable.of(suffix.group(1)) + "'" : ""),
				name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH))));
	}

}
