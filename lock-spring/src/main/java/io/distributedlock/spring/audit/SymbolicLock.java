package io.distributedlock.spring.audit;

import java.lang.classfile.TypeKind;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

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

	private static final Pattern DEPENDS_ON_METHOD = Pattern.compile("#root\\.(method\\b|get)|\\bargs\\b");

	// What distinguishes #order?.getId().toString() from #order.id, and '7' from 7.
	private static final Pattern SPELLING = Pattern
		.compile("\\??\\.toString\\(\\)|\\(\\)|(?<=\\.)(get|is)(?=\\p{Lu})|\\?(?=\\.)|['\"\\s]");

	private static final Pattern WORD = Pattern.compile("(?U)[#\\w]+");

	private static final String UNKNOWN = "<unknown>";

	/**
	 * Tells whether a call that holds this lock may hold another one as well.
	 */
	boolean covers(SymbolicLock other) {
		LockOperation needed = other.operation;
		if (!this.operation.name().equals(needed.name()) || this.operation.global() != needed.global()
				|| !Objects.equals(this.operation.settings().store(), needed.settings().store())
				|| (this.operation.mode() == LockMode.READ && needed.mode() != LockMode.READ)
				|| (this.operation.condition() != null && differ(condition(), other.condition()))) {
			return false;
		}
		// The elements of a collection of keys cannot be traced.
		return this.operation.locksSeveral() || needed.locksSeveral() || !differ(key(), other.key());
	}

	// Expressions of different forms, such as #id and #id.value, may give the same key.
	private static boolean differ(List<String> first, List<String> second) {
		return first.size() != second.size() || IntStream.range(0, first.size()).anyMatch((i) -> {
			String one = first.get(i);
			String other = second.get(i);
			return !one.equals(other) && !(one + other).contains(UNKNOWN)
					&& WORD.matcher(one).replaceAll("").equals(WORD.matcher(other).replaceAll(""));
		});
	}

	/**
	 * Tells whether the key stays locked after a call for as long as another lock
	 * requires.
	 */
	boolean lastsAsLongAs(SymbolicLock other) {
		return minHold().compareTo(other.minHold()) >= 0 && afterSuccess().compareTo(other.afterSuccess()) >= 0;
	}

	/**
	 * Tells whether the call may have been written so that its condition is false. That
	 * is not the case if the condition depends on the arguments of the entry method.
	 */
	boolean mayBeExempt() {
		return condition().stream().anyMatch((condition) -> condition.contains(UNKNOWN) || !condition.contains("#p"));
	}

	private Duration minHold() {
		return Objects.requireNonNullElse(this.operation.settings().minHold(), Duration.ZERO);
	}

	private Duration afterSuccess() {
		Duration kept = this.operation.settings().keepFor();
		return (kept != null && kept.compareTo(minHold()) > 0) ? kept : minHold();
	}

	private List<String> key() {
		return this.operation.key().stream().map(this::rewrite).toList();
	}

	private List<String> condition() {
		LockExpression condition = this.operation.condition();
		return (condition != null) ? List.of(rewrite(condition)) : List.of();
	}

	private String rewrite(LockExpression expression) {
		String source = expression.analysis().source();
		if (source == null || DEPENDS_ON_METHOD.matcher(source).find()) {
			return UNKNOWN;
		}
		String rewritten = (expression.argument() >= 0) ? argument(expression.argument())
				: VARIABLE.matcher(source)
					.replaceAll((variable) -> Matcher.quoteReplacement((variable.group(1) != null)
							? argument(indexOf(variable.group(1))) : "'" + this.operation.method().getName() + "'"));
		return SPELLING.matcher(rewritten).replaceAll("").toLowerCase(Locale.ROOT);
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
		int slot = 1 + Stream.of(this.operation.method().getParameterTypes())
			.limit(Math.max(index, 0))
			.mapToInt((type) -> TypeKind.from(type).slotSize())
			.sum();
		return (index >= 0 && slot < this.slots.size() && this.slots.get(slot) instanceof Expression argument)
				? argument.text() : UNKNOWN;
	}

}
