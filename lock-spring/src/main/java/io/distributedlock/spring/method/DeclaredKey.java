package io.distributedlock.spring.method;

import java.util.List;
import java.util.function.Function;

import io.distributedlock.LockKey;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Attribute;
import io.distributedlock.spring.expression.Confirmation;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.KeptKey;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.LockExpressionParser;
import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.MergedAnnotation;

/**
 * The attributes of an annotation that determine which locks a call acquires.
 *
 * @param name the name of the lock
 * @param parts the parts of the key
 * @param lockAll the keys of several locks
 * @param condition the condition, if any
 * @param ownName the name in the annotation, or an empty string
 * @param nameInKey the first part of the key if that is the name
 * @param named whether the name is not that of the method
 * @param annotation the annotation
 * @param site the method, and whether the annotation confirms its key
 */
public record DeclaredKey(String name, List<LockExpression> parts, List<LockExpression> lockAll,
		@Nullable LockExpression condition, String ownName, @Nullable LockExpression nameInKey, boolean named,
		MergedAnnotation<?> annotation, ExpressionSite site) {

	/**
	 * Parses the attributes.
	 * @param ownName the name in the annotation, or an empty string
	 * @param generator creates the key if the annotation has a key generator
	 * @param defaultName the configured name of locks that have a key and no name
	 * @throws AnnotationProblem if they cannot work
	 */
	public static DeclaredKey parse(MergedAnnotation<?> annotation, String ownName,
			@Nullable Function<ExpressionSite, LockExpression> generator, @Nullable String defaultName,
			ExpressionSite method) {
		List<String> key = List.of(annotation.getStringArray("key"));
		List<String> several = List.of(annotation.getStringArray("lockAll"));
		rejectCombination(!key.isEmpty(), !several.isEmpty(), generator != null);
		boolean keyed = !key.isEmpty() || !several.isEmpty() || generator != null;
		String nameInKey = (ownName.isEmpty() && !key.isEmpty())
				? new LockExpressionParser(method).plainText(key.get(0)) : null;
		// Locks without a key keep their names, or all jobs would share one lock.
		String given = firstWithText(ownName, nameInKey, keyed ? defaultName : null);
		String name = checked((given != null) ? given : methodName(method));
		String written = annotation.getString("name");
		ExpressionSite site = method
			.with(confirmation(written, name, (nameInKey != null) ? key.get(0) : null, given != null));
		LockExpressionParser parser = new LockExpressionParser(site);
		List<LockExpression> all = (generator != null) ? List.of(generator.apply(site))
				: key.stream().map(parser::parseKeyPart).toList();
		List<LockExpression> parts = all.subList((nameInKey != null) ? 1 : 0, all.size());
		List<LockExpression> lockAll = several.stream().map(parser::parseKeys).toList();
		String conditionText = annotation.getString("condition");
		LockExpression condition = conditionText.isEmpty() ? null : parser.parseCondition(conditionText);
		return new DeclaredKey(name, parts, lockAll, condition, ownName, (nameInKey != null) ? all.getFirst() : null,
				given != null, annotation, site);
	}

	/**
	 * Returns this key with the checks that {@code keepFor} requires for each call.
	 */
	public DeclaredKey kept() {
		return new DeclaredKey(this.name, KeptKey.check(this.parts, Attribute.KEY, this.site),
				this.lockAll.stream()
					.flatMap((keys) -> KeptKey.check(List.of(keys), Attribute.LOCK_ALL, this.site).stream())
					.toList(),
				this.condition, this.ownName, this.nameInKey, this.named, this.annotation, this.site);
	}

	/**
	 * Returns the parts of the key, or else the expressions of {@code lockAll}.
	 */
	public List<LockExpression> expressions() {
		return this.parts.isEmpty() ? this.lockAll : this.parts;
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
