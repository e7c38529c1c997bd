package io.distributedlock.spring.lint;

import java.lang.reflect.Field;
import java.time.LocalDate;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.StaticTypes;
import io.distributedlock.spring.method.DeclaredKey;
import io.distributedlock.text.KeyText;

import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.util.ClassUtils;

/**
 * Rejects a kept key that contains the fields of an object but not its class, so that
 * {@code Paid(1)} and {@code Refunded(1)} are the same key.
 */
final class HiddenSubtypes {

	private final DeclaredKey key;

	private final String sources;

	private final Set<String> visited = new HashSet<>();

	HiddenSubtypes(DeclaredKey key) {
		this.key = key;
		this.sources = Stream.concat(key.parts().stream(), key.lockAll().stream())
			.map((each) -> String.valueOf(each.analysis().source()))
			.collect(Collectors.joining(" "));
	}

	void check() {
		if (this.sources.matches("(?s).*\\b(class|getClass)\\b.*")) {
			return;
		}
		for (LockExpression expression : this.key.parts().isEmpty() ? this.key.lockAll() : this.key.parts()) {
			SpelNode ast = expression.analysis().ast();
			ExpressionCheck check = expression.analysis().check();
			if (ast != null && check != null) {
				for (SpelNode value : (ast instanceof InlineList) ? KeyConcatenation.children(ast) : List.of(ast)) {
					check(value.toStringAST(), check.genericTypeOf(value));
				}
			}
		}
	}

	private void check(String path, ResolvableType type) {
		find(path, type).ifPresent((found) -> this.key.site()
			.confirmation()
			.requireAtStartup(() -> new AnnotationProblem("keepFor is set, but the key contains the fields of a "
					+ found.type().getSimpleName()
					+ " without its class, so an object of one subtype would be a duplicate of another with equal fields.",
					remedy(path, found.className()) + " Alternatively, declare a LockKeyConverter<"
							+ found.type().getSimpleName() + "> bean.")));
	}

	private String remedy(String path, String className) {
		if (this.key.lockAll().isEmpty()) {
			return SharedLocks
				.writeKey(Stream.concat(Stream.of(this.key.annotation().getStringArray("key")), Stream.of(className)));
		}
		String projection = path + ".![";
		return "In lockAll, replace " + path + " with "
				+ (className.startsWith(projection) ? projection + "{#this, "
						+ className.substring(projection.length(), className.length() - 1) + "}]"
						: "{{" + path + ", " + className + "}}")
				+ ".";
	}

	private Optional<Found> find(String path, ResolvableType type) {
		Class<?> raw = type.toClass();
		if (KeyText.isScalar(raw) || !this.visited.add(type.toString())) {
			return Optional.empty();
		}
		ResolvableType element = StaticTypes.element(type);
		if (element != null) {
			return find("#this", element)
				.map((found) -> new Found(found.type(), path + ".![" + found.className() + "]"));
		}
		if (raw == Optional.class) {
			return find(path + ".get()", type.getGeneric(0));
		}
		if (raw.getName().matches("(java|kotlin)\\..*") || Map.class.isAssignableFrom(raw)
				|| this.key.site().beans().mayConvert(raw)) {
			return Optional.empty();
		}
		if (raw.isSealed() ? hasSimilarSubtypes(raw) : StaticTypes.isOpen(raw)) {
			// Another part, such as #event.kind, can name the subtype.
			return this.sources.contains(path + ".") ? Optional.empty()
					: Optional.of(new Found(raw, path + ".class.simpleName"));
		}
		return KeyText.fields(raw)
			.stream()
			.flatMap((field) -> find(path + "." + field.getName(), ResolvableType.forField(field, type)).stream())
			.findFirst();
	}

	private boolean hasSimilarSubtypes(Class<?> sealed) {
		List<Class<?>> leaves = leaves(sealed).distinct()
			.filter((leaf) -> !this.key.site().beans().mayConvert(leaf))
			.toList();
		return leaves.stream()
			.anyMatch((one) -> StaticTypes.isOpen(one)
					|| leaves.stream().anyMatch((other) -> one != other && mayHaveEqualText(one, other)));
	}

	private static Stream<Class<?>> leaves(Class<?> type) {
		if (!type.isSealed() || type.isEnum()) {
			return Stream.of(type);
		}
		Stream<Class<?>> subtypes = Stream.of(type.getPermittedSubclasses()).flatMap(HiddenSubtypes::leaves);
		return StaticTypes.isOpen(type) ? subtypes : Stream.concat(Stream.of(type), subtypes);
	}

	private static boolean mayHaveEqualText(Class<?> one, Class<?> other) {
		if (one.isEnum() || other.isEnum()) {
			return !Collections.disjoint(constants(one), constants(other));
		}
		List<Field> first = KeyText.fields(one);
		List<Field> second = KeyText.fields(other);
		return !first.isEmpty() && first.size() == second.size() && IntStream.range(0, first.size()).allMatch((i) -> {
			String format = formatOf(first.get(i).getType());
			String otherFormat = formatOf(second.get(i).getType());
			return format.isEmpty() || otherFormat.isEmpty() || format.equals(otherFormat);
		});
	}

	private static List<String> constants(Class<?> type) {
		return type.isEnum()
				? Stream.of(type.getEnumConstants()).map((constant) -> ((Enum<?>) constant).name()).toList()
				: List.of();
	}

	// Values of different formats never have the same text. Empty means any text.
	private static String formatOf(Class<?> declared) {
		Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(declared);
		if (Number.class.isAssignableFrom(type)) {
			return "number";
		}
		return (type == UUID.class || type == Boolean.class || type == LocalDate.class) ? type.getName() : "";
	}

	/**
	 * A type whose class is missing from the key.
	 *
	 * @param type the declared type
	 * @param className the expression that gives the name of the class
	 */
	private record Found(Class<?> type, String className) {
	}

}
