package io.distributedlock.application.reload;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

import org.hibernate.bytecode.enhance.spi.DefaultEnhancementContext;
import org.hibernate.bytecode.enhance.spi.Enhancer;
import org.hibernate.bytecode.internal.BytecodeProviderInitiator;

import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.OverridingClassLoader;
import org.springframework.util.ClassUtils;

/**
 * Loads a variant of the {@link Samples}, with or without {@code @Version} and
 * Hibernate's bytecode enhancement.
 */
final class SampleLoader extends OverridingClassLoader {

	private final boolean versioned;

	private final Enhancer enhancer;

	SampleLoader(boolean versioned, boolean enhanced) {
		super(SampleLoader.class.getClassLoader());
		this.versioned = versioned;
		this.enhancer = enhanced
				? BytecodeProviderInitiator.buildDefaultBytecodeProvider().getEnhancer(new DefaultEnhancementContext())
				: null;
	}

	List<Class<?>> classes() {
		return Arrays.stream(ClassUtils.resolveClassName(Samples.class.getName(), this).getDeclaredClasses())
			.sorted(Comparator.comparing(Class::getName))
			.toList();
	}

	@Override
	protected boolean isEligibleForOverriding(String name) {
		return name.startsWith(Samples.class.getName());
	}

	@Override
	protected byte[] transformIfNecessary(String name, byte[] bytes) {
		byte[] enhanced = (this.enhancer != null) ? this.enhancer.enhance(name, bytes) : null;
		ClassWriter writer = new ClassWriter(0);
		new ClassReader((enhanced != null) ? enhanced : bytes)
			.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION, writer) {
				@Override
				public FieldVisitor visitField(int access, String field, String type, String signature, Object value) {
					return new Annotations(super.visitField(access, field, type, signature, value));
				}
			}, 0);
		return writer.toByteArray();
	}

	private final class Annotations extends FieldVisitor {

		Annotations(FieldVisitor next) {
			super(SpringAsmInfo.ASM_VERSION, next);
		}

		// The JVM ignores an annotation whose class is missing.
		@Override
		public AnnotationVisitor visitAnnotation(String type, boolean visible) {
			if (type.endsWith("/Version;") && !SampleLoader.this.versioned) {
				return null;
			}
			return super.visitAnnotation(
					type.endsWith("SoftDeleteIfAvailable;") ? "Lorg/hibernate/annotations/SoftDelete;" : type, visible);
		}

	}

}
