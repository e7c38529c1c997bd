package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.Map;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.LockInstanceId;

import org.springframework.boot.actuate.autoconfigure.info.ConditionalOnEnabledInfoContributor;
import org.springframework.boot.actuate.info.InfoContributor;
import org.springframework.boot.actuate.info.SimpleInfoContributor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration of the entry in {@code /actuator/info} that tells under which id
 * this instance holds locks.
 */
@AutoConfiguration(after = DistributedLockAutoConfiguration.class)
@ConditionalOnClass({ InfoContributor.class, ConditionalOnEnabledInfoContributor.class })
@ConditionalOnEnabledInfoContributor("lock")
@ConditionalOnBean(LockInstanceId.class)
public final class LockInfoContributorAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean(name = "lockInfoContributor")
	SimpleInfoContributor lockInfoContributor(LockInstanceId instance) {
		return new SimpleInfoContributor("lock", Map.of("instance", instance.value()));
	}

}
