package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.util.List;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.aop.LockAnnotations.Placement;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.lint.KeyNotes;
import io.distributedlock.spring.method.LockOperation;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.StringValueResolver;

/**
 * Parses annotations and checks their keys, for the tests of other packages.
 */
public final class TestParser {

	private final LockOperationParser parser;

	public TestParser(AspectSettings settings, StringValueResolver placeholders, BeanFactory beans) {
		this.parser = new LockOperationParser(() -> settings, placeholders, () -> beans);
	}

	public LockOperation parse(MergedAnnotation<DistributedLock> annotation, Method method, Class<?> targetClass) {
		try {
			LockOperation operation = this.parser.parse(new Placement(annotation, method), method, targetClass);
			KeyNotes.of(operation);
			return operation;
		}
		catch (InvalidDistributedLockException ex) {
			throw failure(Finding.of(ex));
		}
		catch (AnnotationProblem ex) {
			throw failure(Finding.error(LockOperation.describe(method, targetClass), ex.problem(), ex.action()));
		}
	}

	/**
	 * Checks the annotations of a class as the audit does, and throws the first error.
	 */
	public void audit(Class<?> type) {
		Application application = new Application(List.of(),
				List.of(new LockOperationSource(this.parser).inspect(type)));
		new KeyChecks().check(application).filter(Finding::fatal).forEach((finding) -> {
			throw failure(finding);
		});
	}

	static InvalidDistributedLockException failure(Finding finding) {
		return new InvalidDistributedLockException(finding.location(), finding.problem(), finding.action(), null);
	}

}
