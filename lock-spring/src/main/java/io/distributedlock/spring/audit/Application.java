package io.distributedlock.spring.audit;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.job.MethodLock;

/**
 * The annotated part of an application.
 *
 * @param beans the annotated beans
 * @param classes the parsed annotations of their classes
 */
public record Application(List<AuditedBean> beans, List<LockedClass> classes) {

	public Stream<MethodLock> locks() {
		return this.classes.stream().flatMap((locked) -> locked.locks().stream());
	}

}
