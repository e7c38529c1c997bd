package io.distributedlock.spring.lint;

import java.lang.reflect.Field;
import java.time.LocalDate;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.StaticTypes;
import io.distributedlock.spring.expression.SubtypeSearch;
import io.distributedlock.spring.expression.Subtypes;
import io.distributedlock.spring.method.DeclaredKey;
import io.distributedlock.text.KeyText;

import org.springframework.util.ClassUtils;

/**
 * Rejects a kept key that contains the fields of an object but not its class, so that
 * {@code Paid(1)} and {@code Refunded(1)} are the same key.
 *
 * @param key the key
 */
record HiddenSubtypes(DeclaredKey key) {

	void check() {
		ExpressionSite site = this.key.site();
		for (Subtypes found : SubtypeSearch.in(this.key.expressions(), site)) {
			List<Class<?>> classes = found.classes().stream().filter((type) -> !site.beans().mayConvert(type)).toList();
			if (haveSimilarTexts(classes)) {
				site.confirmation()
					.requireAtStartup(() -> new AnnotationProblem(found.problem(),
							remedy(found.path(), found.className()) + " Alternatively, declare a LockKeyConverter<"
									+ found.type().getSimpleName() + "> bean."));
			}
		}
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

	private static boolean haveSimilarTexts(List<Class<?>> classes) {
		return classes.stream()
			.anyMatch((one) -> (StaticTypes.isOpen(one) && !one.isEnum())
					|| classes.stream().anyMatch((other) -> one != other && mayHaveEqualText(one, other)));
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

}
