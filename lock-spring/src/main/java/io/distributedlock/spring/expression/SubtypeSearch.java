package io.distributedlock.spring.expression;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.text.KeyText;

import org.springframework.core.ResolvableType;

/**
 * Finds the declared types in a key that can have several subtypes, unless the key also
 * contains the class.
 */
public final class SubtypeSearch {

	private final ExpressionSite site;

	private final String sources;

	private final Set<String> visited = new HashSet<>();

	private SubtypeSearch(ExpressionSite site, String sources) {
		this.site = site;
		this.sources = sources;
	}

	public static List<Subtypes> in(List<LockExpression> key, ExpressionSite site) {
		String sources = key.stream()
			.map((part) -> String.valueOf(part.analysis().source()))
			.collect(Collectors.joining(" "));
		if (sources.matches("(?s).*\\b(class|getClass)\\b.*")) {
			return List.of();
		}
		SubtypeSearch search = new SubtypeSearch(site, sources);
		return key.stream().flatMap(search::find).toList();
	}

	static boolean isOfPlatform(Class<?> type) {
		return type.getName().matches("(java|kotlin)\\..*");
	}

	private Stream<Subtypes> find(LockExpression part) {
		// Any class can be passed as an Object, so only a call shows the problem.
		if (part.argument() >= 0 && part.values().anyMatch((value) -> part.typeOf(value).toClass() == Object.class)) {
			return Stream.of(new Subtypes(Object.class, part.toString(), part + ".class.simpleName", Set.of()));
		}
		return part.values()
			.flatMap((value) -> find(value.toStringAST(), part.typeOf(value))
				.map((found) -> new Subtypes(found.type(), value.toStringAST(), found.className(), found.classes())));
	}

	private Stream<Subtypes> find(String path, ResolvableType type) {
		Class<?> raw = type.toClass();
		if (KeyText.isScalar(raw) || !this.visited.add(type.toString())) {
			return Stream.empty();
		}
		ResolvableType element = StaticTypes.element(type);
		if (element != null) {
			return find("#this", element).map((found) -> new Subtypes(found.type(), path,
					path + ".![" + found.className() + "]", found.classes()));
		}
		if (raw == Optional.class) {
			return find(path + ".get()", type.getGeneric(0));
		}
		if (isOfPlatform(raw) || Map.class.isAssignableFrom(raw) || this.site.beans().mayConvert(raw)) {
			return Stream.empty();
		}
		if (!raw.isSealed() && !StaticTypes.isOpen(raw)) {
			return findInFields(path, type);
		}
		// Another part, such as #event.kind, can name the subtype.
		if (this.sources.contains(path + ".")) {
			return Stream.empty();
		}
		Set<Class<?>> classes = Subtypes.classesOf(raw).collect(Collectors.toSet());
		return Stream.concat(Stream.of(new Subtypes(raw, path, path + ".class.simpleName", classes)),
				(classes.size() == 1) ? findInFields(path, ResolvableType.forClass(classes.iterator().next()))
						: Stream.empty());
	}

	private Stream<Subtypes> findInFields(String path, ResolvableType type) {
		return KeyText.fields(type.toClass())
			.stream()
			.flatMap((field) -> find(path + "." + field.getName(), ResolvableType.forField(field, type)));
	}

}
