package io.distributedlock.boot.autoconfigure.web;

import io.distributedlock.boot.autoconfigure.audit.StartupAuditConfiguration;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication.Type;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.http.ProblemDetail;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of {@link ProblemDetail} responses
 * for lock exceptions. An application's advice may inject {@link LockProblemDetails}, so
 * that bean also exists in web slices and without a web server.
 */
@AutoConfiguration
// The advice of other auto-configurations is then registered first, and takes precedence.
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnClass(ProblemDetail.class)
@ConditionalOnLockSwitches(onByDefault = "problem-details.enabled")
@EnableConfigurationProperties(LockProblemDetailsProperties.class)
@Import(StartupAuditConfiguration.class)
public final class LockProblemDetailsAutoConfiguration {

	@Bean
	LockProblemDetails distributedLockProblemDetails(LockProblemDetailsProperties properties,
			ApplicationContext context) {
		return new LockProblemDetails(properties, context);
	}

	@Bean
	@ConditionalOnWebApplication
	CatchAllHandlerCheck distributedLockCatchAllHandlerCheck(ApplicationContext context) {
		return new CatchAllHandlerCheck(context);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnWebApplication(type = Type.SERVLET)
	@ConditionalOnClass(HandlerExceptionResolver.class)
	static class MvcConfiguration {

		@Bean
		MvcLockExceptionHandler distributedLockExceptionHandler(LockProblemDetails problems,
				ObjectProvider<HandlerExceptionResolver> resolvers) {
			return new MvcLockExceptionHandler(problems, resolvers);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnWebApplication(type = Type.REACTIVE)
	static class WebFluxConfiguration {

		@Bean
		WebFluxLockExceptionHandler distributedLockExceptionHandler(LockProblemDetails problems,
				ObjectProvider<WebExceptionHandler> handlers) {
			return new WebFluxLockExceptionHandler(problems, handlers);
		}

	}

}
