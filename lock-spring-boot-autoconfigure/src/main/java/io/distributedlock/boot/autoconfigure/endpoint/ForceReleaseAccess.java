package io.distributedlock.boot.autoconfigure.endpoint;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.Operation;
import org.springframework.boot.actuate.endpoint.OperationFilter;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.jmx.JmxOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebOperation;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * Permits a force release only if the access property of the {@link LocksEndpoint} itself
 * is {@code unrestricted}. A default for all endpoints is not sufficient, because this
 * operation takes locks away from running code.
 */
final class ForceReleaseAccess {

	private static final Logger logger = LoggerFactory.getLogger(ForceReleaseAccess.class);

	private static final String PROPERTY = "management.endpoint.locks.access";

	private static final String OPERATION_FILTER = "org.springframework.boot.actuate.endpoint.OperationFilter";

	private static final int METHOD_NOT_ALLOWED = 405;

	private ForceReleaseAccess() {
	}

	private static boolean permits(Environment environment, EndpointId endpoint, OperationType type) {
		return type == OperationType.READ || !endpoint.equals(EndpointId.of("locks"))
				|| access(environment).equalsIgnoreCase("unrestricted");
	}

	private static String access(Environment environment) {
		return environment.getProperty(PROPERTY, "").trim();
	}

	/**
	 * Removes the operation on Spring Boot 3.4 and later.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(name = OPERATION_FILTER)
	static class Filters {

		@Bean
		OperationFilter<WebOperation> locksEndpointWebOperationFilter(Environment environment) {
			return filter(environment);
		}

		@Bean
		OperationFilter<JmxOperation> locksEndpointJmxOperationFilter(Environment environment) {
			return filter(environment);
		}

		private static <O extends Operation> OperationFilter<O> filter(Environment environment) {
			return (operation, endpoint, defaultAccess) -> permits(environment, endpoint, operation.getType());
		}

	}

	/**
	 * Rejects the operation on Spring Boot 3.2 and 3.3, which have no access levels and
	 * expose all operations of an endpoint.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnMissingClass(OPERATION_FILTER)
	static class Guard {

		@Bean
		OperationInvokerAdvisor locksEndpointAccessAdvisor(Environment environment) {
			if (access(environment).equalsIgnoreCase("none")) {
				logger.warn("{}=none does not disable the locks endpoint before Spring Boot 3.4."
						+ " Set management.endpoint.locks.enabled=false instead.", PROPERTY);
			}
			return (endpoint, type, parameters, invoker) -> permits(environment, endpoint, type) ? invoker
					: rejection(parameters);
		}

		private static OperationInvoker rejection(OperationParameters parameters) {
			// Only the operations of the web extension have this parameter.
			if (parameters.stream().anyMatch((parameter) -> parameter.getType() == SecurityContext.class)) {
				return (context) -> new WebEndpointResponse<>(METHOD_NOT_ALLOWED);
			}
			String message = "The lock was not released, because force release is disabled. Set " + PROPERTY
					+ "=unrestricted to enable it.";
			return (context) -> {
				throw new InvalidEndpointRequestException(message, message);
			};
		}

	}

}
