package io.distributedlock.spring.lint;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.KeyBeans;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.StaticTypes;
import io.distributedlock.spring.method.DeclaredKey;
import io.distributedlock.text.KeyForm;
import io.distributedlock.text.KeyText;

import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.InlineList;

/**
 * Finds the lists and records that an expression is known to give as keys. The engine
 * checks the other keys when they are used.
 *
 * @param check the declared types of the expression
 * @param beans the converters
 */
record DeclaredForms(ExpressionCheck check, KeyBeans beans) {

	static List<KeyForm> of(DeclaredKey key) {
		if (key.parts().size() > 1) {
			return List.of(new KeyForm(KeyForm.Kind.PARTS, key.parts().size()));
		}
		List<KeyForm> forms = new ArrayList<>();
		for (LockExpression each : key.expressions()) {
			SpelNode ast = each.analysis().ast();
			ExpressionCheck check = each.analysis().check();
			if (ast != null && check != null && !key.site().confirmation().given()) {
				forms.addAll(new DeclaredForms(check, key.site().beans()).find(key.parts().isEmpty(), ast));
			}
		}
		return forms;
	}

	private List<KeyForm> find(boolean several, SpelNode expression) {
		if (!several) {
			return ofKey(expression).toList();
		}
		if (expression instanceof InlineList) {
			return KeyConcatenation.children(expression).stream().flatMap(this::ofKey).toList();
		}
		SpelNode projected = KeyConcatenation.projected(expression);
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
