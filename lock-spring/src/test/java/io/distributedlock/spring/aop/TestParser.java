package io.distributedlock.spring.aop;

import java.lang.reflect.Method;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.aop.LockAnnotations.Placement;
import io.distributedlock.spring.method.LockOperation;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.StringValueResolver;

/**
 * Parses annotations for the tests of other packages.
 */
public final class TestParser {

	private final LockOperationParser parser;

	public TestParser(AspectSettings settings, StringValueResolver placeholders, BeanFactory beans) {
		this.parser = new LockOperationParser(() -> settings, placeholders, () -> beans);
	}

	public LockOperation parse(MergedAnnotation<DistributedLock> annotation, Method method, Class<?> targetClass) {
		return this.parser.parse(new Placement(annotation, method), method, targetClass);
	}

}
