package io.distributedlock.boot.autoconfigure.endpoint;

import jakarta.servlet.Filter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.EndpointExposure;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication.Type;
import org.springframework.context.annotation.Bean;

/**
 * Registers the {@link PastedIdFilter} on the server that serves the endpoint, which may
 * have a separate management port.
 */
@ManagementContextConfiguration(proxyBeanMethods = false)
@ConditionalOnClass(Filter.class)
@ConditionalOnWebApplication(type = Type.SERVLET)
@ConditionalOnAvailableEndpoint(endpoint = LocksEndpoint.class, exposure = EndpointExposure.WEB)
class LocksManagementContextConfiguration {

	@Bean
	PastedIdFilter locksEndpointPastedIdFilter(ObjectProvider<PathMappedEndpoints> paths) {
		return new PastedIdFilter(() -> {
			PathMappedEndpoints endpoints = paths.getIfAvailable();
			return (endpoints != null) ? endpoints.getPath(EndpointId.of("locks")) : null;
		});
	}

}
