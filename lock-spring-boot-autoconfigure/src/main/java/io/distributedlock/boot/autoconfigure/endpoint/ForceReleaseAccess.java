package io.distributedlock.boot.autoconfigure.endpoint;

import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.Operation;
import org.springframework.boot.actuate.endpoint.OperationFilter;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.jmx.JmxOperation;
import org.springframework.boot.actuate.endpoint.web.WebOperation;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * Permits a force release only if the access property of the {@link LocksEndpoint} itself
 * is {@code unrestricted}. A default for all endpoints is not sufficient, because this
 * operation takes locks away from running code.
 */
@Configuration(proxyBeanMethods = false)
class ForceReleaseAccess {

	private static final String PROPERTY = "management.endpoint.locks.access";

	@Bean
	OperationFilter<WebOperation> locksEndpointWebOperationFilter(Environment environment) {
		return filter(environment);
	}

	@Bean
	OperationFilter<JmxOperation> locksEndpointJmxOperationFilter(Environment environment) {
		return filter(environment);
	}

	private static <O extends Operation> OperationFilter<O> filter(Environment environment) {
		return (operation, endpoint, _) -> operation.getType() == OperationType.READ
				|| !endpoint.equals(EndpointId.of("locks"))
				|| environment.getProperty(PROPERTY, "").trim().equalsIgnoreCase("unrestricted");
	}

}
