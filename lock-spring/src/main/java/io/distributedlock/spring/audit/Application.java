package io.distributedlock.spring.audit;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;

/**
 * The annotated part of an application.
 *
 * @param beans the annotated beans
 * @param classes the parsed annotations of their classes
 */
public record Application(List<AuditedBean> beans, List<LockedClass> classes) {

	public Stream<LockOperation> operations() {
		return this.classes.stream().flatMap((locked) -> locked.locks().stream()).map(MethodLock::operation);
	}

}
