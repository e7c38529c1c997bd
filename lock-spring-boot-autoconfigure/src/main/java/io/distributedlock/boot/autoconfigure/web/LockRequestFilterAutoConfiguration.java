package io.distributedlock.boot.autoconfigure.web;

import java.io.IOException;
import java.util.EnumSet;

import io.distributedlock.LockContext;
import io.distributedlock.hook.Internals;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication.Type;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration of a filter that prevents a request from re-entering the locks that
 * an earlier request has left open on the same thread.
 */
@AutoConfiguration
@ConditionalOnClass(Filter.class)
@ConditionalOnWebApplication(type = Type.SERVLET)
public final class LockRequestFilterAutoConfiguration {

	@Bean
	Registration distributedLockRequestFilter() {
		return new Registration();
	}

	/** Precedes all of the application's filters, whose locks are part of the request. */
	static final class Registration extends FilterRegistrationBean<RequestFilter> implements PriorityOrdered {

		Registration() {
			setFilter(new RequestFilter());
			setName("distributedLockRequestFilter");
			setOrder(HIGHEST_PRECEDENCE);
			setDispatcherTypes(EnumSet.of(DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR));
		}

	}

	static final class RequestFilter implements Filter {

		private static final boolean TRANSACTIONS_PRESENT = ClassUtils.isPresent(
				"org.springframework.transaction.support.TransactionSynchronizationManager",
				RequestFilter.class.getClassLoader());

		@Override
		public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
				throws IOException, ServletException {
			// The transaction of a MockMvc test holds the locks of all its requests.
			if (TRANSACTIONS_PRESENT && TransactionSynchronizationManager.isSynchronizationActive()) {
				chain.doFilter(request, response);
				return;
			}
			LockContext.Scope scope = Internals.ACCESS.beginRequest();
			try (scope) {
				chain.doFilter(request, response);
			}
		}

	}

}
