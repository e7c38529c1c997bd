package io.distributedlock.spring.lint;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Joint;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.Operand;
import io.distributedlock.spring.method.DeclaredKey;

import org.springframework.expression.spel.SpelNode;

/**
 * Rejects a kept key in whose text one value ends and the next begins at an unknown
 * position.
 *
 * @param key the key
 */
record JoinedValues(DeclaredKey key) {

	void check() {
		this.key.expressions().forEach((expression) -> expression.nodes().forEach((node) -> check(expression, node)));
	}

	private void check(LockExpression expression, SpelNode node) {
		List<Operand> operands = expression.operandsOf(node);
		boolean whole = node == expression.analysis().ast() && this.key.lockAll().isEmpty();
		for (Joint joint : Joint.findAmbiguous(operands)) {
			if (!joint.dependsOnValue()) {
				this.key.site()
					.confirmation()
					.requireAtStartup(
							() -> new AnnotationProblem("keepFor is set, but \"" + expression + "\" " + joint.problem(),
									whole ? asParts(operands, expression) : joint.remedy()));
			}
		}
	}

	private String asParts(List<Operand> operands, LockExpression expression) {
		List<String> parts = Operand.asParts(operands);
		return SharedLocks.writeKey(Stream.of(this.key.annotation().getStringArray("key"))
			.flatMap((written) -> written.equals(expression.toString()) ? parts.stream() : Stream.of(written)));
	}

}
