package io.distributedlock.spring.audit;

import java.lang.classfile.Annotation;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.spring.DistributedLock;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Finds class files whose lock sets the attribute {@code keep}. Reflection omits an
 * attribute that the annotation does not declare, so duplicate requests would run.
 */
final class RemovedAttributes {

	private RemovedAttributes() {
	}

	static List<Finding> check(AuditedBean bean) {
		return bean.annotated()
			.stream()
			.flatMap(RemovedAttributes::declaringTypes)
			.distinct()
			.filter(RemovedAttributes::setsKeep)
			.map((type) -> Finding.error(type.getName(),
					"the class was compiled with the attribute 'keep' of @DistributedLock, which no longer exists.",
					"Replace keep = \"true\" with a keepFor that equals the ttl. Instead of keep = \"false\","
							+ " remove keepFor. Then compile the class again."))
			.toList();
	}

	/** Returns the class of an element, and the composed annotations on it. */
	private static Stream<Class<?>> declaringTypes(AnnotatedElement element) {
		Class<?> owner = (element instanceof Method method) ? method.getDeclaringClass() : (Class<?>) element;
		return Stream.concat(Stream.of(owner),
				MergedAnnotations.from(element)
					.stream(DistributedLock.class)
					.map(MergedAnnotation::getMetaSource)
					.filter(Objects::nonNull)
					.map(MergedAnnotation::getType));
	}

	private static boolean setsKeep(Class<?> type) {
		return new ClassFiles(type.getClassLoader()).parse(ClassFiles.internalName(type))
			.stream()
			.flatMap((file) -> Stream.<AttributedElement>concat(Stream.of(file), file.methods().stream()))
			.flatMap((element) -> element.findAttribute(Attributes.runtimeVisibleAnnotations()).stream())
			.flatMap((attribute) -> attribute.annotations().stream())
			.anyMatch(RemovedAttributes::setsKeep);
	}

	private static boolean setsKeep(Annotation annotation) {
		boolean isLock = annotation.className().equalsString(DistributedLock.class.descriptorString());
		return annotation.elements()
			.stream()
			.anyMatch((element) -> setsKeep(element.value(), isLock && element.name().equalsString("keep")));
	}

	private static boolean setsKeep(AnnotationValue value, boolean isKeep) {
		return switch (value) {
			case AnnotationValue.OfString text -> isKeep && !text.stringValue().isEmpty();
			case AnnotationValue.OfAnnotation nested -> setsKeep(nested.annotation());
			case AnnotationValue.OfArray array -> array.values().stream().anyMatch((each) -> setsKeep(each, false));
			default -> isKeep;
		};
	}

}
