package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The primary annotation of a method is the single one that Spring's standard lookup
 * finds. Released versions acquire only that lock, which leads to two compatibility
 * rules. The primary lock is always acquired, so that instances of both versions exclude
 * each other during a rolling upgrade. An invalid annotation fails startup only where
 * those versions validate it, so that an application that starts with them still starts.
 */
final class PrimaryAnnotations {

	private PrimaryAnnotations() {
	}

	/**
	 * Finds the primary annotation of a method, which may be missing.
	 */
	static MergedAnnotation<DistributedLock> find(Method method) {
		MergedAnnotation<DistributedLock> own = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
			.get(DistributedLock.class);
		return (own.isPresent() || !LockAnnotations.isCoveredByTypeAnnotation(method)) ? own
				: MergedAnnotations.from(method.getDeclaringClass(), SearchStrategy.TYPE_HIERARCHY)
					.get(DistributedLock.class);
	}

	/**
	 * Keeps a bean injectable by its class if released versions do not proxy it. An
	 * interface-based proxy would stop such an application from starting.
	 */
	static void preserveClass(String name, Class<?> type, @Nullable BeanFactory beanFactory) {
		if (beanFactory instanceof ConfigurableListableBeanFactory beans && beans.containsBeanDefinition(name)
				&& enforcedMethods(ClassUtils.getUserClass(type)).stream().noneMatch((each) -> find(each).isPresent())
				&& canBeSubclassed(type)) {
			beans.getBeanDefinition(name).setAttribute(AutoProxyUtils.PRESERVE_TARGET_CLASS_ATTRIBUTE, true);
		}
	}

	// A final method would run on the proxy, whose fields are not initialized.
	private static boolean canBeSubclassed(Class<?> type) {
		return !Modifier.isFinal(type.getModifiers()) && Arrays
			.stream(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS))
			.map(Method::getModifiers)
			.noneMatch((flags) -> Modifier.isFinal(flags) && !Modifier.isStatic(flags) && !Modifier.isPrivate(flags));
	}

	/**
	 * Returns the methods of a class whose primary annotation must be valid for the
	 * application to start.
	 */
	static Set<Method> enforcedMethods(Class<?> type) {
		Set<Class<?>> interfaces = ClassUtils.getAllInterfacesForClassAsSet(type);
		boolean annotated = LockAnnotations.elements(type)
			.stream()
			.map((element) -> (element instanceof Method method) ? method.getDeclaringClass() : (Class<?>) element)
			.anyMatch((owner) -> owner.isInterface() ? interfaces.contains(owner) : owner.isAssignableFrom(type));
		if (!annotated || type.getName().startsWith("org.springframework.")
				|| AopInfrastructureBean.class.isAssignableFrom(type)) {
			return Set.of();
		}
		Stream<Method> defaults = interfaces.stream()
			.flatMap((implemented) -> Arrays.stream(implemented.getMethods()))
			.filter(Method::isDefault);
		return Stream.concat(Arrays.stream(ReflectionUtils.getUniqueDeclaredMethods(type)), defaults)
			.collect(Collectors.toSet());
	}

}
