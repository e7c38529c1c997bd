package io.distributedlock.spring.expression;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.StringLiteral;

/**
 * Reads the quoted text of an expression.
 */
public final class Literals {

	private Literals() {
	}

	public static String valueOf(SpelNode literal) {
		return String.valueOf(((StringLiteral) literal).getLiteralValue().getValue());
	}

	// The leftmost literal of 'a' + x, 'a'.concat(x) and T(String).format('a%s', x).
	static String prefix(SpelNode node) {
		if (node instanceof StringLiteral) {
			return valueOf(node);
		}
		if (node instanceof CompoundExpression && node.getChild(1) instanceof MethodReference call
				&& call.getName().matches("format|formatted") && call.getChildCount() > 0) {
			return prefix(call.getName().equals("format") ? call.getChild(0) : node.getChild(0)).split("[%{]", -1)[0];
		}
		return (node instanceof OpPlus || node instanceof CompoundExpression) ? prefix(node.getChild(0)) : "";
	}

}
