package io.distributedlock.spring.expression;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.text.KeyForm;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.Projection;

/**
 * Finds the lists and records that an expression is known to give as keys. The engine
 * checks the other keys when they are used.
 *
 * @param check the declared types of the expression
 * @param beans the converters
 */
record DeclaredForms(ExpressionCheck check, KeyBeans beans) {

	/**
	 * Returns the expression that a final projection applies to each element.
	 * @return the expression, or null if there is no such projection
	 */
	static @Nullable SpelNode projected(SpelNode expression) {
		return (expression instanceof CompoundExpression
				&& expression.getChild(expression.getChildCount() - 1) instanceof Projection projection)
						? projection.getChild(0) : null;
	}

	List<KeyForm> find(Attribute attribute, SpelNode expression) {
		if (attribute != Attribute.LOCK_ALL) {
			return ofKey(expression).toList();
		}
		if (expression instanceof InlineList) {
			return KeyConcatenation.children(expression).stream().flatMap(this::ofKey).toList();
		}
		SpelNode projected = projected(expression);
		if (projected != null) {
			return ofKey(projected).toList();
		}
		ResolvableType element = StaticTypes.element(this.check.type());
		return ofType(((element != null) ? element : this.check.type()).toClass()).toList();
	}

	private Stream<KeyForm> ofKey(SpelNode key) {
		return (key instanceof InlineList) ? Stream.ofNullable(KeyForm.of(KeyForm.Kind.LIST, key.getChildCount()))
				: ofType(this.check.typeOf(key));
	}

	private Stream<KeyForm> ofType(Class<?> type) {
		if (KeyText.isScalar(type) || StaticTypes.isOpen(type)) {
			return Stream.empty();
		}
		try {
			KeyForm form = KeyForm.of(KeyForm.Kind.RECORD, KeyText.fields(type).size());
			return (form == null || this.beans.mayConvert(type)) ? Stream.empty() : Stream.of(form);
		}
		catch (LinkageError | TypeNotPresentException ex) {
			// The type refers to a missing class, and the method may never be called.
			return Stream.empty();
		}
	}

}
