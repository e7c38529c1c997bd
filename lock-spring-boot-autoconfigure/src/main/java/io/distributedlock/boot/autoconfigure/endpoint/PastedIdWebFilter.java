package io.distributedlock.boot.autoconfigure.endpoint;

import java.net.URI;

import reactor.core.publisher.Mono;

import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;

/**
 * Passes {@link PastedIds} to the endpoint of a reactive application unchanged.
 */
final class PastedIdWebFilter implements WebFilter {

	private final PastedIds ids;

	PastedIdWebFilter(PastedIds ids) {
		this.ids = ids;
	}

	@Override
	public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
		ServerHttpRequest request = exchange.getRequest();
		String query = request.getURI().getRawQuery();
		if (query == null || this.ids.find(request.getPath().pathWithinApplication().value(), query) == null) {
			return chain.filter(exchange);
		}
		URI corrected = URI.create(request.getURI().toString().replace("?" + query, "?" + PastedIds.encode(query)));
		return chain.filter(exchange.mutate().request((builder) -> builder.uri(corrected)).build());
	}

}
