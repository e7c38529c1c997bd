package io.distributedlock.spring.lint;

import java.util.ArrayList;
import java.util.Currency;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.ExpressionText;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.Literals;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.DeclaredKey;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.util.ClassUtils;

/**
 * Rejects a kept key in whose text one value ends and the next begins at an unknown
 * position.
 *
 * @param check the declared types of one expression
 */
record JoinedValues(ExpressionCheck check) {

	private static final Set<Class<?>> FIXED_LENGTH = Set.of(UUID.class, Boolean.class, Character.class,
			Currency.class);

	// Text that does not come from the arguments, such as T(Keys).PREFIX.
	private static final Pattern CONTEXT = Pattern
		.compile("(?s)(?!.*(#(?!root\\b)|\\bargs\\b))(T\\(|@|(#root\\.)?(method(Name)?|target(Class|Type)?)\\b).*");

	static void check(DeclaredKey key) {
		for (LockExpression expression : key.parts().isEmpty() ? key.lockAll() : key.parts()) {
			SpelNode ast = expression.analysis().ast();
			ExpressionCheck check = expression.analysis().check();
			if (ast != null && check != null) {
				KeyConcatenation.nodes(ast)
					.forEach((node) -> check(new JoinedValues(check).split(node), expression, node == ast, key));
			}
		}
	}

	private static void check(List<Piece> all, LockExpression expression, boolean whole, DeclaredKey key) {
		// Digits do not separate numbers.
		List<Piece> pieces = all.stream().filter((piece) -> !piece.source().matches("'\\d*'|\\d+")).toList();
		for (int i = 1; i < pieces.size(); i++) {
			Piece left = pieces.get(i - 1);
			Piece right = pieces.get(i);
			if (left.isOpen(right, String::startsWith) && right.isOpen(left, String::endsWith)) {
				String remedy = (whole && key.lockAll().isEmpty()) ? asParts(pieces, expression, key)
						: "Write " + left.source() + " + ':' + " + right.source() + " in the expression.";
				key.site()
					.confirmation()
					.requireAtStartup(
							() -> new AnnotationProblem(
									"keepFor is set, but \"" + expression + "\" joins " + left.source() + " and "
											+ right.source()
											+ " without a separator, so 1 and 23 would be a duplicate of 12 and 3.",
									remedy));
			}
		}
	}

	private static String asParts(List<Piece> pieces, LockExpression expression, DeclaredKey key) {
		List<String> parts = pieces.stream()
			.map(Piece::source)
			.filter((source) -> !source.matches("'[\\p{Punct}\\s]*'"))
			.toList();
		return SharedLocks.writeKey(Stream.of(key.annotation().getStringArray("key"))
			.flatMap((written) -> written.equals(expression.toString()) ? parts.stream() : Stream.of(written)));
	}

	private List<Piece> split(SpelNode node) {
		if (node instanceof CompoundExpression) {
			return split(KeyConcatenation.children(node), node.toStringAST());
		}
		if (node instanceof OpPlus && !isNumber(node)) {
			return KeyConcatenation.children(node).stream().flatMap((operand) -> split(operand).stream()).toList();
		}
		return List.of(new Piece(node.toStringAST(), (node instanceof Literal) ? null : typeOf(node)));
	}

	private List<Piece> split(List<SpelNode> steps, String source) {
		if (steps.size() == 1) {
			return split(steps.getFirst());
		}
		if (steps.getLast() instanceof MethodReference call) {
			List<SpelNode> arguments = KeyConcatenation.children(call);
			String receiver = source.substring(0, source.length() - call.toStringAST().length())
				.replaceAll("\\??\\.$", "");
			if (call.getName().matches("concat|toString")
					&& !(steps.getFirst() instanceof TypeReference && steps.size() == 2)) {
				return Stream
					.concat(split(steps.subList(0, steps.size() - 1), receiver).stream(),
							arguments.stream().flatMap((each) -> split(each).stream()))
					.toList();
			}
			if (call.getName().equals("formatted") && steps.size() == 2
					&& steps.getFirst() instanceof StringLiteral format) {
				return format(format, arguments);
			}
			if (receiver.matches("T\\((java\\.lang\\.)?String\\)") && !arguments.isEmpty()) {
				if (call.getName().equals("format") && arguments.getFirst() instanceof StringLiteral format) {
					return format(format, arguments.subList(1, arguments.size()));
				}
				if (call.getName().equals("valueOf")) {
					return split(arguments.getFirst());
				}
			}
		}
		return List.of(new Piece(source, typeOf(steps.getLast())));
	}

	// A width, as in %08d, gives a value a fixed length.
	private List<Piece> format(StringLiteral format, List<SpelNode> arguments) {
		String[] texts = Literals.valueOf(format).split("%[sd]", -1);
		List<Piece> pieces = new ArrayList<>();
		for (int i = 0; texts.length == arguments.size() + 1 && i < texts.length; i++) {
			pieces.add(new Piece(ExpressionText.quote(texts[i]), null));
			pieces.addAll((i < arguments.size()) ? split(arguments.get(i)) : List.of());
		}
		return pieces.isEmpty() ? List.of(new Piece(format.toStringAST(), null)) : pieces;
	}

	private Class<?> typeOf(SpelNode node) {
		return ClassUtils.resolvePrimitiveIfNecessary(this.check.typeOf(node));
	}

	private boolean isNumber(SpelNode node) {
		if (node instanceof OpPlus) {
			List<SpelNode> operands = KeyConcatenation.children(node);
			// An operand of unknown type may be text, unless a number is added to it.
			return operands.stream().allMatch(this::isNumber) || (operands.stream().noneMatch(this::isText)
					&& operands.stream().anyMatch(Literal.class::isInstance));
		}
		return node instanceof Operator || (node instanceof Literal && !isText(node))
				|| Number.class.isAssignableFrom(typeOf(node));
	}

	private boolean isText(SpelNode node) {
		return node instanceof StringLiteral || (node instanceof OpPlus && !isNumber(node))
				|| CharSequence.class.isAssignableFrom(typeOf(node));
	}

	/**
	 * An operand of a concatenation.
	 *
	 * @param source its expression
	 * @param type its declared type, or null for a literal
	 */
	private record Piece(String source, @Nullable Class<?> type) {

		/**
		 * Returns whether this value can extend into its neighbor.
		 * @param overlaps tests whether a longer text has a shorter one at its far end
		 */
		boolean isOpen(Piece neighbor, BiPredicate<String, String> overlaps) {
			if (this.type == null || CONTEXT.matcher(this.source).matches() || FIXED_LENGTH.contains(this.type)
					|| this.type.isRecord() || this.type.getPackageName().equals("java.time")) {
				return false;
			}
			if (!this.type.isEnum()) {
				return true;
			}
			boolean number = neighbor.type != null && Number.class.isAssignableFrom(neighbor.type);
			List<String> names = Stream.of(this.type.getEnumConstants())
				.map((constant) -> ((Enum<?>) constant).name())
				.toList();
			return names.stream()
				.anyMatch((longer) -> names.stream()
					.anyMatch((shorter) -> !longer.equals(shorter) && overlaps.test(longer, shorter)
							&& (!number || longer.replace(shorter, "").matches("\\d+"))));
		}

	}

}
