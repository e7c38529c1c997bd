package io.distributedlock.spring.audit;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.asm.Type;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.util.ClassUtils;

/**
 * The lock of a call, with its expressions rewritten in terms of the parameters of the
 * entry method, so that the locks of a caller and a callee can be compared.
 *
 * @param operation the annotation
 * @param slots the receiver and the arguments of the call
 */
record SymbolicLock(LockOperation operation, List<Value> slots) {

	private static final Pattern VARIABLE = Pattern.compile("#root\\.methodName|#(?!root\\b|this\\b)(\\w+)");

	private static final Pattern DEPENDS_ON_METHOD = Pattern.compile("#root\\.(method\\b|args|get)");

	private static final String UNKNOWN = "<unknown>";

	/**
	 * Tells whether a call that holds this lock holds another one as well.
	 */
	boolean covers(SymbolicLock other) {
		LockOperation needed = other.operation;
		if (!this.operation.name().equals(needed.name()) || this.operation.global() != needed.global()
				|| !Objects.equals(this.operation.settings().store(), needed.settings().store())
				|| (this.operation.mode() == LockMode.READ && needed.mode() != LockMode.READ)
				|| (this.operation.condition() != null && !condition().equals(other.condition()))) {
			return false;
		}
		// The elements of a collection of keys cannot be traced.
		return this.operation.locksSeveral()
				|| (!needed.locksSeveral() && key().equals(other.key()) && !key().toString().contains(UNKNOWN));
	}

	private List<String> key() {
		return this.operation.key().stream().map(this::rewrite).toList();
	}

	private List<String> condition() {
		LockExpression condition = this.operation.condition();
		return (condition != null) ? List.of(rewrite(condition)) : List.of();
	}

	private String rewrite(LockExpression expression) {
		if (expression.argument() >= 0) {
			return argument(expression.argument());
		}
		String source = expression.analysis().source();
		if (source == null || DEPENDS_ON_METHOD.matcher(source).find()) {
			return UNKNOWN;
		}
		return VARIABLE.matcher(source)
			.replaceAll((variable) -> Matcher.quoteReplacement((variable.group(1) != null)
					? argument(indexOf(variable.group(1))) : "'" + this.operation.method().getName() + "'"))
			.replace("?.", ".")
			.replace(" ", "");
	}

	private int indexOf(String variable) {
		return Stream
			.of(this.operation.method(), ClassUtils.getInterfaceMethodIfPossible(this.operation.method(), null))
			.map(new DefaultParameterNameDiscoverer()::getParameterNames)
			.mapToInt((names) -> indexOf(variable, names))
			.filter((index) -> index >= 0)
			.findFirst()
			.orElseGet(() -> variable.matches("[pa]\\d+") ? Integer.parseInt(variable.substring(1)) : -1);
	}

	private static int indexOf(String variable, @Nullable String @Nullable [] names) {
		return (names != null) ? Arrays.asList(names).indexOf(variable) : -1;
	}

	private String argument(int index) {
		int slot = 1 + Stream.of(Type.getArgumentTypes(this.operation.method()))
			.limit(Math.max(index, 0))
			.mapToInt(Type::getSize)
			.sum();
		return (index >= 0 && slot < this.slots.size() && this.slots.get(slot) instanceof Expression argument)
				? argument.text().replace(" ", "") : UNKNOWN;
	}

}
