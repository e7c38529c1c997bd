package io.distributedlock.spring.audit;

import java.lang.classfile.TypeKind;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.spel.ast.InlineList;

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

	private static final Pattern POSITION = Pattern.compile("(#root\\.|#)?\\bargs\\[(\\d+)]");

	// What distinguishes #order?.getId().toString() from #order.id, and '7' from 7.
	private static final Pattern SPELLING = Pattern
		.compile("\\??\\.toString\\(\\)|\\(\\)|(?<=\\.)(get|is)(?=\\p{Lu})|\\?(?=\\.)|['\"\\s]");

	// The leading empty string and the parentheses of a translated template.
	private static final Pattern TEMPLATE = Pattern.compile("^\\+|(?<!\\w)\\((#[\\w.]+)\\)");

	// The path before a projection or a view, such as #p0.items in #p0.items.![sku].
	private static final Pattern COLLECTION = Pattern.compile("#p\\d+(\\.(?!(keyset|values|stream|toarray)\\b)\\w+)*");

	/**
	 * Tells whether the code shows that a call with this lock holds another one as well.
	 */
	boolean covers(SymbolicLock other) {
		LockOperation needed = other.operation;
		if (!this.operation.name().equals(needed.name()) || this.operation.global() != needed.global()
				|| !Objects.equals(this.operation.settings().store(), needed.settings().store())
				|| (this.operation.mode() == LockMode.READ && needed.mode() != LockMode.READ) || !condition().stream()
					.allMatch((own) -> !own.contains(Expression.UNKNOWN) && other.condition().contains(own))) {
			return false;
		}
		return other.keys().stream().allMatch((key) -> keys().stream().anyMatch((own) -> own.covers(key)));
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
		return condition().stream()
			.anyMatch((condition) -> condition.contains(Expression.UNKNOWN) || !condition.contains("#p"));
	}

	private Duration minHold() {
		return Objects.requireNonNullElse(this.operation.settings().minHold(), Duration.ZERO);
	}

	private Duration afterSuccess() {
		Duration kept = this.operation.settings().keepFor();
		return (kept != null && kept.compareTo(minHold()) > 0) ? kept : minHold();
	}

	private List<String> condition() {
		LockExpression condition = this.operation.condition();
		return (condition != null) ? List.of(rewrite(condition.analysis().source())) : List.of();
	}

	private List<Key> keys() {
		if (this.operation.lockAll().isEmpty()) {
			return List.of(new Key(
					this.operation.key().stream().map((part) -> part(part.analysis().source(), typeOf(part))).toList(),
					false));
		}
		return this.operation.lockAll().stream().flatMap((each) -> {
			if (each.analysis().ast() instanceof InlineList list) {
				return KeyConcatenation.children(list)
					.stream()
					.map((key) -> new Key(List.of(part(key.toStringAST(), Object.class)), false));
			}
			return Stream.of(new Key(List.of(part(each.analysis().source(), typeOf(each))), true));
		}).toList();
	}

	private static Class<?> typeOf(LockExpression expression) {
		ExpressionCheck check = expression.analysis().check();
		return (check != null) ? check.type().toClass() : Object.class;
	}

	private Part part(@Nullable String source, Class<?> type) {
		String text = rewrite(source);
		List<Field> fields = KeyText.isScalar(type) ? List.of() : KeyText.fields(type);
		return new Part(text,
				(fields.size() == 1) ? text + "." + fields.getFirst().getName().toLowerCase(Locale.ROOT) : text,
				type.isArray() || Iterable.class.isAssignableFrom(type));
	}

	private String rewrite(@Nullable String expression) {
		String source = (expression != null)
				? POSITION.matcher(expression).replaceAll("#p$2").replaceAll("\\.get\\(([^()]+)\\)", "[$1]") : null;
		if (source == null || DEPENDS_ON_METHOD.matcher(source).find()) {
			return Expression.UNKNOWN;
		}
		String rewritten = VARIABLE.matcher(source)
			.replaceAll((variable) -> Matcher.quoteReplacement((variable.group(1) != null)
					? argument(indexOf(variable.group(1))) : "'" + this.operation.method().getName() + "'"));
		return TEMPLATE.matcher(SPELLING.matcher(rewritten).replaceAll("")).replaceAll("$1").toLowerCase(Locale.ROOT);
	}

	private int indexOf(String variable) {
		return Objects.requireNonNullElse(this.operation.declaredKey().site().variables().index(variable), -1);
	}

	private String argument(int index) {
		int slot = 1 + Stream.of(this.operation.method().getParameterTypes())
			.limit(Math.max(index, 0))
			.mapToInt((type) -> TypeKind.from(type).slotSize())
			.sum();
		return (index >= 0 && slot < this.slots.size() && this.slots.get(slot) instanceof Expression argument)
				? argument.text() : Expression.UNKNOWN;
	}

	/**
	 * The key of a lock, or an expression of {@code lockAll}.
	 *
	 * @param parts the parts of the key
	 * @param several whether each element of the only part is a key
	 */
	private record Key(List<Part> parts, boolean several) {

		boolean covers(Key other) {
			if (this.several && other.parts.stream().anyMatch(this.parts.getFirst()::mayContain)) {
				return true;
			}
			// A collection as one key is not the lock of any of its elements.
			return this.parts.size() == other.parts.size() && IntStream.range(0, this.parts.size())
				.allMatch((i) -> this.parts.get(i).isSame(other.parts.get(i)) && (this.several == other.several
						|| !(this.parts.get(i).collection() && other.parts.get(i).collection())));
		}

	}

	/**
	 * A part of a key.
	 *
	 * @param text the expression
	 * @param content the only field of a value object, which is the same key, or the text
	 * @param collection whether the declared type has elements
	 */
	private record Part(String text, String content, boolean collection) {

		boolean isSame(Part other) {
			return !this.text.contains(Expression.UNKNOWN)
					&& (this.text.equals(other.text) || this.content.equals(other.content));
		}

		boolean mayContain(Part other) {
			Matcher path = COLLECTION.matcher(this.text);
			boolean projects = this.text.contains("[");
			return (this.collection || projects) && (other.text.contains(Expression.ELEMENT) || (path.find()
					&& (other.text.contains(path.group() + ".") || other.text.contains(path.group() + "["))));
		}

	}

}
