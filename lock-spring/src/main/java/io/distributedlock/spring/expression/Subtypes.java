package io.distributedlock.spring.expression;

import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.text.KeyText;

import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.type.filter.AssignableTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * A declared type whose subtypes are written as their fields, without their class.
 *
 * @param type the declared type
 * @param path the value of the key that is or contains an instance of that type
 * @param className the expression that gives the name of the instance's class
 * @param classes the subtypes that the audit compares. A call with another one is
 * rejected, so all instances of an application accept the same classes
 */
public record Subtypes(Class<?> type, String path, String className, Set<Class<?>> classes) {

	private static final ClassValue<Set<Class<?>>> IMPLEMENTATIONS = new ClassValue<>() {

		@Override
		protected Set<Class<?>> computeValue(Class<?> type) {
			return scan(type, type.getPackageName());
		}

	};

	/**
	 * Returns the permitted subtypes of a sealed type, and the implementations of other
	 * abstract types. A type without a known implementation stands for itself.
	 */
	static Stream<Class<?>> classesOf(Class<?> type) {
		if (type.isEnum() || !(type.isSealed() || StaticTypes.isOpen(type))) {
			return Stream.of(type);
		}
		if (!type.isSealed()) {
			Set<Class<?>> found = IMPLEMENTATIONS.get(type);
			return found.isEmpty() ? Stream.of(type) : found.stream();
		}
		Stream<Class<?>> subtypes = Stream.of(type.getPermittedSubclasses()).flatMap(Subtypes::classesOf);
		return StaticTypes.isOpen(type) ? subtypes : Stream.concat(Stream.of(type), subtypes);
	}

	// Searches the nearest package that has an implementation, but not all of com or org.
	private static Set<Class<?>> scan(Class<?> type, String packageName) {
		ClassPathScanningCandidateComponentProvider scanner = new ClassPathScanningCandidateComponentProvider(false) {

			@Override
			protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
				return true;
			}

		};
		scanner.setResourceLoader(new DefaultResourceLoader(type.getClassLoader()));
		scanner.addIncludeFilter(new AssignableTypeFilter(type));
		Set<Class<?>> found = scanner.findCandidateComponents(packageName)
			.stream()
			.map((definition) -> Objects.requireNonNull(definition.getBeanClassName()))
			.map((name) -> withoutConstantBody(ClassUtils.resolveClassName(name, type.getClassLoader())))
			.filter((each) -> each.isEnum() || !StaticTypes.isOpen(each))
			.collect(Collectors.toSet());
		String parent = ClassUtils.getPackageName(packageName);
		return (found.isEmpty() && parent.contains(".")) ? scan(type, parent) : found;
	}

	private static Class<?> withoutConstantBody(Class<?> type) {
		Class<?> parent = type.getSuperclass();
		return (parent != null && parent.isEnum()) ? parent : type;
	}

	/**
	 * Returns whether a value belongs to a subtype that the audit has not compared.
	 */
	boolean omits(Object value) {
		Class<?> actual = withoutConstantBody(value.getClass());
		if (this.type == Object.class) {
			return !KeyText.isScalar(actual) && !SubtypeSearch.isOfPlatform(actual)
					&& !KeyText.fields(actual).isEmpty();
		}
		return this.type.isAssignableFrom(actual) && !this.classes.contains(actual);
	}

	public String problem() {
		return "keepFor is set, but the key contains the fields of a " + this.type.getSimpleName()
				+ " without its class, so an object of one subtype would be a duplicate of another with equal fields.";
	}

}
