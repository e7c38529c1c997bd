package io.distributedlock.spring.audit;

import java.lang.classfile.TypeKind;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.StaticTypes;
import io.distributedlock.spring.job.ScheduledMethod;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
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
	private static final Pattern TEMPLATE = Pattern.compile("^\\+|(?<!\\w)\\((#(?:[\\w.]|\\[[^]]*])+)\\)");

	private static final Pattern ALL_ARGUMENTS = Pattern.compile("(#root\\.|#)?args");

	// The collection and the key of each element, as in #order.items.![sku].
	private static final Pattern PROJECTION = Pattern.compile("(?s)(.+?)\\??\\.!\\[(.+)]");

	// In a projection, a name outside of quotes is a property of the element.
	private static final Pattern BARE_NAME = Pattern.compile("('[^']*')|(?<![\\w.#@])(?=\\p{Ll})");

	private static final Pattern SAME_ELEMENTS = Pattern.compile("(\\.(stream|sorted|distinct|tolist|toarray))+$");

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
		return ScheduledMethod.minHold(this.operation).compareTo(ScheduledMethod.minHold(other.operation)) >= 0
				&& JobChecks.period(this.operation).compareTo(JobChecks.period(other.operation)) >= 0;
	}

	/**
	 * Tells whether the call may have been written so that its condition is false. That
	 * is not the case if the condition depends on the arguments of the entry method.
	 */
	boolean mayBeExempt() {
		return condition().stream()
			.anyMatch((condition) -> condition.contains(Expression.UNKNOWN) || !condition.contains("#p"));
	}

	private List<String> condition() {
		LockExpression condition = this.operation.condition();
		return (condition != null) ? List.of(rewrite(condition.analysis().source())) : List.of();
	}

	private List<Key> keys() {
		if (this.operation.lockAll().isEmpty()) {
			return List.of(new Key(this.operation.key().stream().map(this::part).toList(), null));
		}
		return this.operation.lockAll().stream().flatMap((each) -> {
			if (each.analysis().ast() instanceof InlineList list) {
				return KeyConcatenation.children(list)
					.stream()
					.map((key) -> new Key(List.of(Part.of(rewrite(key.toStringAST()), Object.class)), null));
			}
			return Stream.of(new Key(List.of(part(each)), element(each)));
		}).toList();
	}

	private Part element(LockExpression keys) {
		Matcher projection = PROJECTION.matcher(String.valueOf(keys.analysis().source()));
		if (projection.matches()) {
			String key = BARE_NAME.matcher(projection.group(2))
				.replaceAll((match) -> (match.group(1) != null) ? "$1" : "#this.");
			return Part.of(rewrite(key).replace("#this", elementOf(projection.group(1))), Object.class);
		}
		ResolvableType element = StaticTypes.element(typeOf(keys));
		return (element == null && typeOf(keys).toClass() != Object.class) ? part(keys)
				: Part.of(elementOf(keys.analysis().source()), (element != null) ? element.toClass() : Object.class);
	}

	private String elementOf(@Nullable String collection) {
		return new Expression(SAME_ELEMENTS.matcher(rewrite(collection)).replaceAll("")).element().text();
	}

	private static ResolvableType typeOf(LockExpression expression) {
		ExpressionCheck check = expression.analysis().check();
		return (check != null) ? check.type() : ResolvableType.NONE;
	}

	private Part part(LockExpression expression) {
		String source = expression.analysis().source();
		if (source != null && ALL_ARGUMENTS.matcher(source).matches()) {
			source = IntStream.range(0, this.operation.method().getParameterCount())
				.mapToObj((i) -> "#p" + i)
				.collect(Collectors.joining(",", "{", "}"));
		}
		return Part.of(rewrite(source), typeOf(expression).toClass());
	}

	private String rewrite(@Nullable String expression) {
		String source = (expression != null) ? POSITION.matcher(expression)
			.replaceAll("#p$2")
			.replaceAll("\\.get\\(([^()]+)\\)", "[$1]")
			.replace("' + '", "") : null;
		if (source == null || DEPENDS_ON_METHOD.matcher(source).find()) {
			return Expression.UNKNOWN;
		}
		String rewritten = VARIABLE.matcher(source)
			.replaceAll((variable) -> Matcher.quoteReplacement((variable.group(1) != null)
					? argument(indexOf(variable.group(1))) : "'" + this.operation.method().getName() + "'"));
		return TEMPLATE.matcher(SPELLING.matcher(rewritten).replaceAll(""))
			.replaceAll("$1")
			.toLowerCase(Locale.ROOT)
			.replace(".entryset[*].key", ".keyset[*]")
			.replace(".entryset[*].value", ".values[*]");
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
	 * @param element for {@code lockAll}, each of the keys that the only part contains
	 */
	private record Key(List<Part> parts, @Nullable Part element) {

		boolean covers(Key other) {
			if (this.parts.size() == 1 && other.parts.size() == 1 && each().includes(other.each())) {
				return true;
			}
			boolean sameUse = (this.element == null) == (other.element == null);
			// A collection as one key is not the lock of any of its elements.
			return this.parts.size() == other.parts.size() && IntStream.range(0, this.parts.size())
				.allMatch((i) -> this.parts.get(i).includes(other.parts.get(i))
						&& (sameUse || !(this.parts.get(i).collection() && other.parts.get(i).collection())));
		}

		private Part each() {
			return Objects.requireNonNullElseGet(this.element, this.parts::getFirst);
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

		static Part of(String text, Class<?> type) {
			List<Field> fields = KeyText.isScalar(type) ? List.of() : KeyText.fields(type);
			return new Part(text,
					(fields.size() == 1) ? text + "." + fields.getFirst().getName().toLowerCase(Locale.ROOT) : text,
					type.isArray() || Iterable.class.isAssignableFrom(type));
		}

		boolean includes(Part other) {
			return !this.text.contains(Expression.UNKNOWN)
					&& (includes(this.text, other.text) || includes(this.content, other.content));
		}

		// All elements of a collection include the one at any index.
		private static boolean includes(String own, String other) {
			return other.matches(Stream.of(own.split(Pattern.quote(Expression.ANY), -1))
				.map(Pattern::quote)
				.collect(Collectors.joining("(\\[[^]^]*]|\\.first|\\.last)")));
		}

	}

}
