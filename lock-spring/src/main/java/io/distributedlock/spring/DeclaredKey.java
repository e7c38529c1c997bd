package io.distributedlock.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.KeyGenerators;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.LockExpressionParser;
import io.distributedlock.spring.method.KeyNotes;
import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.StringUtils;

/**
 * The attributes of an annotation that determine which locks a call acquires.
 *
 * @param name the name of the lock
 * @param parts the parts of the key
 * @param lockAll the keys of several locks
 * @param condition the condition, if any
 * @param notes the input of the startup audit
 */
record DeclaredKey(String name, List<LockExpression> parts, List<LockExpression> lockAll,
		@Nullable LockExpression condition, KeyNotes notes) {

	/**
	 * Parses the attributes.
	 * @param ownName the name in the annotation, or an empty string
	 * @param generator the name of the key generator, or an empty string
	 * @param defaultName the configured name of locks that have a key and no name
	 * @throws AnnotationProblem if they cannot work
	 */
	static DeclaredKey parse(MergedAnnotation<DistributedLock> annotation, String ownName, String generator,
			@Nullable String defaultName, ExpressionSite site) {
		LockExpressionParser parser = new LockExpressionParser(site);
		List<String> key = List.of(annotation.getStringArray("key"));
		List<String> several = List.of(annotation.getStringArray("lockAll"));
		rejectCombination(!key.isEmpty(), !several.isEmpty(), !generator.isEmpty());
		List<LockExpression> parts = generator.isEmpty() ? key.stream().map(parser::parseKeyPart).toList()
				: List.of(generator.equals(DistributedLock.USER_AND_ARGUMENTS)
						? KeyGenerators.userAndArguments(generator, site) : KeyGenerators.bean(generator, site));
		List<LockExpression> lockAll = several.stream().map(parser::parseKeys).toList();
		String conditionText = annotation.getString("condition");
		LockExpression condition = conditionText.isEmpty() ? null : parser.parseCondition(conditionText);
		List<LockExpression> keys = parts.isEmpty() ? lockAll : parts;
		List<AnnotationProblem> warnings = new ArrayList<>();
		parser.checkName(ownName, (several.isEmpty() && generator.isEmpty()) ? key : null).ifPresent(warnings::add);
		Stream.concat(keys.stream(), Stream.ofNullable(condition))
			.forEach((expression) -> warnings.addAll(expression.analysis().warnings()));
		if (warnings.isEmpty() && lockAll.isEmpty() && parts.stream().allMatch((part) -> part.analysis().plain())) {
			parser
				.checkPrefix(Stream.concat(Stream.of(ownName), parts.stream().map((part) -> part.analysis().prefix()))
					.filter(StringUtils::hasText)
					.toList())
				.ifPresent(warnings::add);
		}
		String name = ownName;
		String prefix = "";
		if (name.isEmpty() && !parts.isEmpty() && parts.get(0).analysis().plain()) {
			name = parts.get(0).analysis().prefix();
			parts = parts.subList(1, parts.size());
		}
		else if (name.isEmpty() && !keys.isEmpty() && StringUtils.hasText(defaultName)) {
			// Locks without a key keep their names, or all jobs would share one lock.
			name = defaultName.trim();
		}
		else if (name.isEmpty()) {
			name = methodName(site);
			prefix = keys.isEmpty() ? "" : keys.get(0).analysis().prefix();
		}
		return new DeclaredKey(checked(name), parts, lockAll, condition, new KeyNotes(List.copyOf(warnings), prefix));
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
