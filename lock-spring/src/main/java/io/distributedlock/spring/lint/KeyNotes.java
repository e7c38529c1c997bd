package io.distributedlock.spring.lint;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Attribute;
import io.distributedlock.spring.expression.InvalidExpression;
import io.distributedlock.spring.method.DeclaredKey;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.KeyForm;
import io.distributedlock.text.Printable;

/**
 * What the startup audit needs to know about the name and key of one annotation.
 *
 * @param warnings the problems that do not fail startup
 * @param subjects what the key appears to protect if the lock is named after its method,
 * otherwise empty
 * @param forms the forms that the keys are known to have
 */
public record KeyNotes(List<AnnotationProblem> warnings, List<Subject> subjects, List<KeyForm> forms) {

	/**
	 * Checks the name and key of an annotation.
	 * @throws AnnotationProblem if startup must fail
	 */
	public static KeyNotes of(LockOperation operation) {
		DeclaredKey key = operation.declaredKey();
		List<AnnotationProblem> warnings = new ArrayList<>(IgnoredAttributes.check(key.annotation()));
		ExpressionRules rules = new ExpressionRules(key.site(), true);
		if (key.nameInKey() != null) {
			rules.check(Attribute.KEY, key.nameInKey());
		}
		key.parts().forEach((part) -> warnings.addAll(rules.check(Attribute.KEY, part)));
		key.lockAll().forEach((keys) -> warnings.addAll(rules.check(Attribute.LOCK_ALL, keys)));
		if (key.condition() != null) {
			warnings.addAll(rules.check(Attribute.CONDITION, key.condition()));
		}
		new SharedLocks(key.site()).check(key, operation.keeps());
		if (operation.keeps()) {
			new JoinedValues(key).check();
			new HiddenSubtypes(key).check();
		}
		quotesIn(key.annotation().getString("name"), key.name()).ifPresent(warnings::add);
		return new KeyNotes(warnings,
				key.named() ? List.of() : NamelessKeys.subjects(key.parts(), key.lockAll(), key.site()),
				DeclaredForms.of(key));
	}

	/**
	 * Returns the remedy for an expression, with a replacement that passes all checks.
	 */
	public static String remedy(InvalidExpression invalid) {
		return new ExpressionRules(invalid.site, true).remedy(invalid);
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

	/**
	 * The data that a lock without a name appears to protect. The authors of locks with
	 * equal subjects expect them to exclude each other.
	 *
	 * @param description what the keys have in common, after "these methods have"
	 * @param name a suitable name for the locks
	 */
	public record Subject(String description, String name) {
	}

}
