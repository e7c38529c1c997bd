package io.distributedlock.boot.autoconfigure.audit;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the startup audit.
 *
 * @param failOnWarning Whether to fail at startup if the audit finds a lock annotation
 * that does not take effect. By default, such findings are logged as a warning.
 */
@ConfigurationProperties("distributed-lock.audit")
public record LockAuditProperties(@DefaultValue("false") boolean failOnWarning) {
}
