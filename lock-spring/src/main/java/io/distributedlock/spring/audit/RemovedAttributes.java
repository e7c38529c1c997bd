package io.distributedlock.spring.audit;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.spring.DistributedLock;
import org.jspecify.annotations.Nullable;

import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Finds class files whose lock sets the attribute {@code keep}. Reflection omits an
 * attribute that the annotation does not declare, so duplicate requests would run.
 */
final class RemovedAttributes extends ClassVisitor {

	private boolean found;

	private RemovedAttributes() {
		super(Opcodes.ASM9);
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
		RemovedAttributes visitor = new RemovedAttributes();
		new ClassFiles(type.getClassLoader()).open(Type.getInternalName(type),
				(reader) -> reader.accept(visitor, ClassReader.SKIP_CODE));
		return visitor.found;
	}

	@Override
	public AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
		return new Attributes(descriptor);
	}

	@Override
	public MethodVisitor visitMethod(int access, String name, String descriptor, @Nullable String signature,
			String @Nullable [] exceptions) {
		return new MethodVisitor(Opcodes.ASM9) {

			@Override
			public AnnotationVisitor visitAnnotation(String annotation, boolean visible) {
				return new Attributes(annotation);
			}

		};
	}

	/**
	 * Visits an annotation, and the repeated annotations that it contains.
	 */
	private final class Attributes extends AnnotationVisitor {

		private final boolean ofLock;

		Attributes(String descriptor) {
			super(Opcodes.ASM9);
			this.ofLock = descriptor.equals(Type.getDescriptor(DistributedLock.class));
		}

		@Override
		public void visit(@Nullable String name, Object value) {
			RemovedAttributes.this.found |= this.ofLock && "keep".equals(name) && !"".equals(value);
		}

		@Override
		public AnnotationVisitor visitArray(@Nullable String name) {
			return this;
		}

		@Override
		public AnnotationVisitor visitAnnotation(@Nullable String name, String descriptor) {
			return new Attributes(descriptor);
		}

	}

}
