package io.distributedlock.boot.autoconfigure.audit;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the startup audit.
 *
 * @param failOnWarning Whether a warning of the audit about a lock annotation fails
 * startup, or the creation of a later bean. By default, only definite mistakes do.
 */
@ConfigurationProperties("distributed-lock.audit")
public record LockAuditProperties(@DefaultValue("false") boolean failOnWarning) {
}
