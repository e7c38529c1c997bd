package io.distributedlock.spring.aop;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Confirmation;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.KeyGenerators;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.LockExpressionParser;
import io.distributedlock.spring.expression.SharedLocks;
import io.distributedlock.spring.method.KeyNotes;
import io.distributedlock.spring.method.KeyNotes.Subject;
import io.distributedlock.text.KeyForm;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.MergedAnnotation;

/**
 * The attributes of an annotation that determine which locks a call acquires.
 *
 * @param name the name of the lock
 * @param parts the parts of the key
 * @param lockAll the keys of several locks
 * @param condition the condition, if any
 * @param notes the input of the startup audit
 * @param site the method, and whether the annotation confirms its key
 */
record DeclaredKey(String name, List<LockExpression> parts, List<LockExpression> lockAll,
		@Nullable LockExpression condition, KeyNotes notes, ExpressionSite site) {

	/**
	 * Parses the attributes.
	 * @param ownName the name in the annotation, or an empty string
	 * @param generator the name of the key generator, or an empty string
	 * @param defaultName the configured name of locks that have a key and no name
	 * @throws AnnotationProblem if they cannot work
	 */
	static DeclaredKey parse(MergedAnnotation<DistributedLock> annotation, String ownName, String generator,
			@Nullable String defaultName, ExpressionSite method) {
		List<AnnotationProblem> warnings = new ArrayList<>(IgnoredAttributes.check(annotation));
		List<String> key = List.of(annotation.getStringArray("key"));
		List<String> several = List.of(annotation.getStringArray("lockAll"));
		rejectCombination(!key.isEmpty(), !several.isEmpty(), !generator.isEmpty());
		boolean keyed = !key.isEmpty() || !several.isEmpty() || !generator.isEmpty();
		String nameInKey = (ownName.isEmpty() && !key.isEmpty())
				? new LockExpressionParser(method).plainText(key.get(0)) : null;
		// Locks without a key keep their names, or all jobs would share one lock.
		String given = firstWithText(ownName, nameInKey, keyed ? defaultName : null);
		String name = checked((given != null) ? given : methodName(method));
		String written = annotation.getString("name");
		ExpressionSite site = method
			.with(confirmation(written, name, (nameInKey != null) ? key.get(0) : null, given != null));
		LockExpressionParser parser = new LockExpressionParser(site);
		List<LockExpression> all = generator.isEmpty() ? key.stream().map(parser::parseKeyPart).toList()
				: List.of(generator.equals(DistributedLock.USER_AND_ARGUMENTS)
						? KeyGenerators.userAndArguments(generator, site) : KeyGenerators.bean(generator, site));
		List<LockExpression> parts = all.subList((nameInKey != null) ? 1 : 0, all.size());
		List<LockExpression> lockAll = several.stream().map(parser::parseKeys).toList();
		String conditionText = annotation.getString("condition");
		LockExpression condition = conditionText.isEmpty() ? null : parser.parseCondition(conditionText);
		new SharedLocks(site).checkName(ownName, (several.isEmpty() && generator.isEmpty()) ? key : null);
		if (given != null && lockAll.isEmpty()) {
			checkPrefix(name, parts, site);
		}

		Stream.concat(Stream.concat(parts.stream(), lockAll.stream()), Stream.ofNullable(condition))
			.forEach((expression) -> warnings.addAll(expression.analysis().warnings()));
		quotesIn(written, name).ifPresent(warnings::add);
		List<Subject> subjects = (given != null) ? List.of() : NamelessKeys.subjects(parts, lockAll, site);
		return new DeclaredKey(name, parts, lockAll, condition,
				new KeyNotes(List.copyOf(warnings), subjects, forms(parts, lockAll)), site);
	}

	/**
	 * Checks the key against the settings of its lock.
	 * @return the settings
	 * @throws AnnotationProblem if different requests would be duplicates of each other
	 */
	LockSettings check(LockSettings settings) {
		if (settings.keepFor() != null && this.parts.isEmpty() && this.lockAll.isEmpty()) {
			new SharedLocks(this.site).checkKept(this.name);
		}
		return settings;
	}

	/**
	 * The advice repeats placeholders as they are written, so that the lock keeps its id
	 * in every environment.
	 * @param nameInKey the first part of the key if that is the name
	 * @param named whether the name is not that of the method
	 */
	private static Confirmation confirmation(String written, String name, @Nullable String nameInKey, boolean named) {
		if (!Confirmation.strip(written).equals(written)) {
			return Confirmation.GIVEN;
		}
		if (nameInKey != null) {
			return Confirmation.missing(nameInKey.contains("${") ? nameInKey.trim() : name, true);
		}
		return named ? Confirmation.missing(written.isBlank() ? name : written, false)
				: Confirmation.missingOnMethod(name);
	}

	private static @Nullable String firstWithText(@Nullable String... candidates) {
		for (String candidate : candidates) {
			if (candidate != null && !candidate.isBlank()) {
				return candidate.trim();
			}
		}
		return null;
	}

	private static void checkPrefix(String name, List<LockExpression> parts, ExpressionSite site) {
		if (parts.stream().allMatch((part) -> part.analysis().plain())) {
			new SharedLocks(site).checkPrefix(
					Stream.concat(Stream.of(name), parts.stream().map((part) -> part.analysis().prefix())).toList());
		}
	}

	private static List<KeyForm> forms(List<LockExpression> parts, List<LockExpression> lockAll) {
		if (parts.size() > 1) {
			return List.of(new KeyForm(KeyForm.Kind.PARTS, parts.size()));
		}
		return (parts.isEmpty() ? lockAll : parts).stream().flatMap((key) -> key.analysis().forms().stream()).toList();
	}

	private static Optional<AnnotationProblem> quotesIn(String written, String name) {
		if (!written.contains("${") || !written.matches("[^\"']*") || !name.matches(".*([\"']).*\\1.*")) {
			return Optional.empty();
		}
		return Optional.of(new AnnotationProblem(
				"the name " + written + " resolves to " + Printable.of(name) + ", and the quotes are part of the name."
						+ " This instance does not exclude instances that use the name without quotes.",
				"Remove the quotes from the property, and stop all instances that use them before you start one"
						+ " without them."));
	}

	private static void rejectCombination(boolean key, boolean lockAll, boolean generator) {
		if (key && lockAll) {
			throw new AnnotationProblem("both key and lockAll are set.",
					"Use key for a single lock, whose key may have several parts."
							+ " Use lockAll for multiple locks, each with a separate key.");
		}
		if (generator && (key || lockAll)) {
			throw new AnnotationProblem("both keyGenerator and " + (key ? "key" : "lockAll") + " are set.",
					"Remove one of them.");
		}
	}

	private static String methodName(ExpressionSite site) {
		if (site.targetClass().getSimpleName().isEmpty()) {
			throw new AnnotationProblem("the class is anonymous, so no default lock name can be derived from it.",
					"Set name = \"...\" to a name that describes the protected resource.");
		}
		return site.targetClass().getSimpleName() + "." + site.method().getName();
	}

	private static String checked(String name) {
		try {
			return LockKey.of(name).name();
		}
		catch (IllegalArgumentException ex) {
			throw new AnnotationProblem("the lock name is invalid.", String.valueOf(ex.getMessage()));
		}
	}

}
