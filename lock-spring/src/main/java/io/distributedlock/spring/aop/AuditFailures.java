package io.distributedlock.spring.aop;

import java.util.Collection;

import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.audit.Finding;

/**
 * Converts between the findings of the audit and the exception that reports them.
 */
final class AuditFailures {

	private AuditFailures() {
	}

	/**
	 * Creates one exception for all findings of the audit.
	 */
	static InvalidDistributedLockException of(Collection<Finding> findings) {
		Finding first = findings.iterator().next();
		if (findings.size() == 1 && first.fatal()) {
			return new InvalidDistributedLockException(first.location(), first.problem(), first.action(),
					first.cause());
		}
		String problems = "the startup audit found the following."
				+ Finding.list(findings, (finding) -> (finding.fatal() ? "" : "(warning) ") + finding.problem());
		String actions = "Apply these remedies." + Finding.list(findings, Finding::action);
		if (findings.stream().noneMatch(Finding::fatal)) {
			actions += "%nTo start anyway, set distributed-lock.audit.fail-on-warning=false.".formatted();
		}
		return new InvalidDistributedLockException(Finding.locations(findings), problems + System.lineSeparator(),
				actions, null);
	}

	static Finding toFinding(InvalidDistributedLockException ex) {
		return new Finding(ex.location(), ex.problem(), ex.action(), true,
				(ex.getCause() != null) ? ex.getCause() : ex);
	}

}
