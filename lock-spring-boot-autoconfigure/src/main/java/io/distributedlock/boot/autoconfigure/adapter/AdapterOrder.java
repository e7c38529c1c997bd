package io.distributedlock.boot.autoconfigure.adapter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.MethodMetadata;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.ClassUtils;

/**
 * An adapter has the lowest precedence, so that it yields to the bean of another starter.
 * A starter that only uses such a bean would then not find it. An empty
 * auto-configuration therefore moves the adapter forward, unless another starter declares
 * that bean.
 */
public final class AdapterOrder implements AutoConfigurationImportFilter {

	private static final Map<String, String> BEAN_TYPES = Map.of(ShedLockOrderAutoConfiguration.class.getName(),
			"net.javacrumbs.shedlock.core.LockProvider", IntegrationOrderAutoConfiguration.class.getName(),
			"org.springframework.integration.support.locks.LockRegistry");

	@Override
	public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
		boolean[] matches = new boolean[candidates.length];
		for (int i = 0; i < candidates.length; i++) {
			String type = (candidates[i] != null) ? BEAN_TYPES.get(candidates[i]) : null;
			matches[i] = type == null || ClassUtils.isPresent(type, null)
					&& !isDeclared(ClassUtils.resolveClassName(type, null), false, candidates);
		}
		return matches;
	}

	/** With {@code all}, beans that do not affect the order are also found. */
	public static boolean isDeclared(Class<?> type, boolean all, @Nullable String... candidates) {
		Set<String> seen = new HashSet<>();
		return Arrays.stream(candidates).anyMatch((name) -> declares(name, type, all, false, seen));
	}

	private static boolean declares(@Nullable String name, Class<?> type, boolean all, boolean inDefault,
			Set<String> seen) {
		try {
			if (name == null || name.matches("(java|(org\\.springframework|io\\.distributedlock)\\.boot3?)\\..*")
					|| !seen.add(name)) {
				return false;
			}
			AnnotationMetadata source = new SimpleMetadataReaderFactory().getMetadataReader(name)
				.getAnnotationMetadata();
			boolean isDefault = inDefault || source.isAnnotated(ConditionalOnMissingBean.class.getName());
			List<String> parts = new ArrayList<>(List.of(source.getMemberClassNames()));
			source.getAnnotations()
				.stream(Import.class)
				.forEach((it) -> parts.addAll(List.of(it.getStringArray("value"))));
			return source.getAnnotatedMethods(Bean.class.getName())
				.stream()
				.filter((method) -> all || !joinsAdapter(method, isDefault))
				.map(MethodMetadata::getReturnTypeName)
				.anyMatch((bean) -> ClassUtils.isPresent(bean, null)
						&& type.isAssignableFrom(ClassUtils.resolveClassName(bean, null)))
					|| parts.stream().anyMatch((part) -> declares(part, type, all, isDefault, seen))
					|| (all && declares(source.getSuperClassName(), type, true, isDefault, seen));
		}
		catch (IOException | RuntimeException ex) {
			LoggerFactory.getLogger(AdapterOrder.class).debug("The beans of {} are unknown", name, ex);
			return false;
		}
	}

	/** A primary bean, or a registry that depends only on its name, joins the adapter. */
	private static boolean joinsAdapter(MethodMetadata method, boolean inDefault) {
		boolean primary = !inDefault && method.isAnnotated(Primary.class.getName());
		MergedAnnotation<?> condition = method.getAnnotations().get(ConditionalOnMissingBean.class);
		return !condition.isPresent() ? primary
				: (primary || method.getReturnTypeName().endsWith("LockRegistry")) && !condition.hasDefaultValue("name")
						&& condition.hasDefaultValue("value") && condition.hasDefaultValue("type");
	}

	@AutoConfiguration(afterName = "io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration")
	public static final class ShedLockOrderAutoConfiguration {

	}

	@AutoConfiguration(
			afterName = { "io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration",
					"io.distributedlock.boot3.autoconfigure.IntegrationLockAutoConfiguration" })
	public static final class IntegrationOrderAutoConfiguration {

	}

}
