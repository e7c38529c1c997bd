package io.distributedlock.application.reload;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.FieldBuilder;
import java.lang.classfile.FieldElement;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

import jakarta.persistence.Version;
import org.hibernate.bytecode.enhance.spi.DefaultEnhancementContext;
import org.hibernate.bytecode.enhance.spi.Enhancer;
import org.hibernate.bytecode.internal.BytecodeProviderInitiator;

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
		byte[] result = (enhanced != null) ? enhanced : bytes;
		ClassFile files = ClassFile.of();
		return this.versioned ? result : files.transformClass(files.parse(result),
				ClassTransform.transformingFields(SampleLoader::omitVersion));
	}

	private static void omitVersion(FieldBuilder field, FieldElement element) {
		if (element instanceof RuntimeVisibleAnnotationsAttribute attribute) {
			field.with(RuntimeVisibleAnnotationsAttribute.of(attribute.annotations()
				.stream()
				.filter((annotation) -> !annotation.className().equalsString(Version.class.descriptorString()))
				.toList()));
		}
		else {
			field.with(element);
		}
	}

}
