package io.distributedlock.spring.aop;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.DistributedLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/**
 * Finds {@link DistributedLock @DistributedLock} in the hierarchy of a class.
 * <p>
 * The annotations of a method are those on all of its declarations or, if there are none,
 * those on the types that declare it and on their supertypes. An annotation in a subtype
 * replaces those in its supertypes. Annotations in unrelated types all apply. So does the
 * annotation that Spring's lookup finds, as it would find {@code @Transactional}.
 */
public final class LockAnnotations {

	private static final Logger logger = LoggerFactory.getLogger(LockAnnotations.class);

	private static final Map<Class<?>, List<AnnotatedElement>> cache = new ConcurrentReferenceHashMap<>();

	private LockAnnotations() {
	}

	/**
	 * Returns the annotated types and methods of a class and of all its supertypes.
	 */
	public static List<AnnotatedElement> elements(Class<?> type) {
		if (!AnnotationUtils.isCandidateClass(type, DistributedLock.class)) {
			return List.of();
		}
		List<AnnotatedElement> elements = cache.get(type);
		if (elements == null) {
			Set<AnnotatedElement> found = new LinkedHashSet<>(declaredElements(type));
			directSupertypes(type).forEach((supertype) -> found.addAll(elements(supertype)));
			elements = List.copyOf(found);
			cache.put(type, elements);
		}
		return elements;
	}

	private static List<AnnotatedElement> declaredElements(Class<?> type) {
		List<AnnotatedElement> found = new ArrayList<>();
		try {
			found.add(type);
			found.addAll(declaredMethods(type).toList());
		}
		catch (IllegalStateException ex) {
			logger.debug("The methods of {} cannot be loaded and are not checked for @DistributedLock", type, ex);
		}
		found.removeIf((element) -> element.getDeclaredAnnotations().length == 0
				|| !MergedAnnotations.from(element).isPresent(DistributedLock.class));
		return found;
	}

	// Compilers copy annotations to bridge methods and to the static bodies of Kotlin's
	// suspend functions.
	private static Stream<Method> declaredMethods(Class<?> type) {
		return Arrays.stream(ReflectionUtils.getDeclaredMethods(type))
			.filter((method) -> !method.isSynthetic() && method.getDeclaringClass() == type);
	}

	private static Stream<Class<?>> directSupertypes(Class<?> type) {
		return Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()));
	}

	/**
	 * Returns the methods of a class and of all its supertypes, including overridden
	 * methods.
	 */
	static List<Method> methods(Class<?> type) {
		return hierarchy(type).distinct().flatMap(LockAnnotations::declaredMethods).toList();
	}

	public static Stream<Class<?>> hierarchy(Class<?> type) {
		return Stream.concat(Stream.of(type), directSupertypes(type).flatMap(LockAnnotations::hierarchy));
	}

	/**
	 * Finds the distinct annotations that apply to a call.
	 * @param called the method that the caller invokes, perhaps that of an interface
	 * @param specific the method that implements it
	 * @param type the class of the object on which the method is called
	 */
	static Collection<Placement> find(Method called, Method specific, Class<?> type) {
		if (ReflectionUtils.isObjectMethod(called)
				|| (called.isSynthetic() && Modifier.isStatic(called.getModifiers()))) {
			return List.of();
		}
		List<Placement> all = new ArrayList<>(nearest(specific, called));
		// The methods of a JDK proxy class have no generic signature.
		List<Placement> declared = inHierarchy(Proxy.isProxyClass(type) ? called : specific, type);
		all.addAll(declared);
		if (declared.size() == 1 && all.stream().allMatch(declared.get(0)::hasSourceOf)) {
			// Both lookups have found the only annotation. Comparing attributes is slow.
			return List.of(all.get(0));
		}
		if (all.isEmpty() && !called.equals(specific)) {
			all.addAll(nearest(called, called));
		}
		Map<DistributedLock, Placement> distinct = new LinkedHashMap<>();
		all.forEach((placement) -> distinct.putIfAbsent(placement.annotation().synthesize(), placement));
		return distinct.values();
	}

	/**
	 * Returns the annotations of the first method or type that Spring's lookup finds.
	 */
	private static List<Placement> nearest(Method method, Method declaration) {
		MergedAnnotation<DistributedLock> found = search(method);
		if (!found.isPresent() && isCoveredByTypeAnnotation(method)) {
			found = search(method.getDeclaringClass());
		}
		return (found.isPresent() && found.getSource() instanceof AnnotatedElement element)
				? Stream.concat(Stream.of(new Placement(found, declaration)), on(element, declaration)).toList()
				: List.of();
	}

	private static MergedAnnotation<DistributedLock> search(AnnotatedElement element) {
		return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).get(DistributedLock.class);
	}

	private static List<Placement> inHierarchy(Method method, Class<?> type) {
		List<AnnotatedElement> elements = elements(type);
		List<Placement> found = new ArrayList<>();
		for (AnnotatedElement element : elements) {
			if (element instanceof Method annotated && isDeclarationOf(annotated, method, type)) {
				on(annotated, annotated).forEach(found::add);
			}
		}
		if (found.isEmpty() && isCoveredByTypeAnnotation(method)) {
			for (AnnotatedElement element : elements) {
				Method declaration = (element instanceof Class<?> annotated) ? declarationUnder(annotated, method, type)
						: null;
				if (declaration != null) {
					on(element, declaration).forEach(found::add);
				}
			}
		}
		return found.stream().filter((placement) -> found.stream().noneMatch(placement::isReplacedBy)).toList();
	}

	private static boolean isCoveredByTypeAnnotation(Method method) {
		return Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers())
				&& ClassUtils.isUserLevelMethod(method);
	}

	/**
	 * Finds the declaration through which the annotation of a type covers a method. The
	 * annotation of an interface with methods covers only those, and not the methods of
	 * another interface. It includes inherited methods if the bean's class implements
	 * them.
	 */
	private static @Nullable Method declarationUnder(Class<?> annotated, Method method, Class<?> type) {
		boolean describesMethods = annotated.isInterface() && annotated.getMethods().length > 0;
		boolean coversInherited = describesMethods && !method.isDefault() && !Proxy.isProxyClass(type);
		return (describesMethods ? Arrays.asList(annotated.getMethods()) : methods(type)).stream()
			.filter((candidate) -> coversInherited || annotated.isAssignableFrom(candidate.getDeclaringClass()))
			.filter((candidate) -> isDeclarationOf(candidate, method, type))
			.findFirst()
			.orElse(null);
	}

	private static Stream<Placement> on(AnnotatedElement element, Method declaration) {
		return MergedAnnotations.from(element)
			.stream(DistributedLock.class)
			.map((annotation) -> new Placement(annotation, declaration));
	}

	/**
	 * Tells whether two methods are the same method of a class, once its type variables
	 * are resolved.
	 */
	private static boolean isDeclarationOf(Method candidate, Method method, Class<?> type) {
		if (!candidate.getName().equals(method.getName())
				|| candidate.getParameterCount() != method.getParameterCount()) {
			return false;
		}
		if (!isOverridable(candidate) || !isOverridable(method)) {
			return candidate.equals(method);
		}
		return Arrays.equals(candidate.getParameterTypes(), method.getParameterTypes())
				|| parameterTypes(candidate, type).equals(parameterTypes(method, type));
	}

	private static boolean isOverridable(Method method) {
		return !Modifier.isPrivate(method.getModifiers()) && !Modifier.isStatic(method.getModifiers());
	}

	private static List<?> parameterTypes(Method method, Class<?> type) {
		return IntStream.range(0, method.getParameterCount())
			.mapToObj((index) -> ResolvableType.forMethodParameter(method, index, type).toClass())
			.toList();
	}

	/**
	 * An annotation that applies to a method.
	 *
	 * @param annotation the annotation, whose source is a method or a type
	 * @param declaration the declaration of the method through which it applies
	 */
	record Placement(MergedAnnotation<DistributedLock> annotation, Method declaration) {

		boolean isOnMethod() {
			return this.annotation.getSource() instanceof Method;
		}

		private boolean hasSourceOf(Placement other) {
			return Objects.equals(this.annotation.getSource(), other.annotation.getSource());
		}

		private boolean isReplacedBy(Placement other) {
			return type() != other.type() && type().isAssignableFrom(other.type());
		}

		private Class<?> type() {
			return (this.annotation.getSource() instanceof Class<?> type) ? type : this.declaration.getDeclaringClass();
		}

	}

}
