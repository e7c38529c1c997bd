package io.distributedlock.boot.autoconfigure.web;

import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.http.ProblemDetail;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of {@link ProblemDetail} responses
 * for lock exceptions.
 */
@AutoConfiguration
// The advice of other auto-configurations is then registered first, and takes precedence.
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnWebApplication
@ConditionalOnClass(ProblemDetail.class)
@ConditionalOnLockSwitches(offByDefault = "problem-details.enabled")
@EnableConfigurationProperties(LockProblemDetailsProperties.class)
public final class LockProblemDetailsAutoConfiguration {

	@Bean
	LockProblemDetails distributedLockProblemDetails(LockProblemDetailsProperties properties,
			ApplicationContext context) {
		return new LockProblemDetails(properties, context);
	}

	@Bean
	LockExceptionHandler distributedLockExceptionHandler(LockProblemDetails problems) {
		return new LockExceptionHandler(problems);
	}

	@Bean
	@Lazy(false)
	CatchAllHandlerCheck distributedLockCatchAllHandlerCheck(ApplicationContext context) {
		return new CatchAllHandlerCheck(context);
	}

}
