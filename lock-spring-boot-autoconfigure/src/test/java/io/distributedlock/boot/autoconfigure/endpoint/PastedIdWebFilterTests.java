package io.distributedlock.boot.autoconfigure.endpoint;

import java.net.URI;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.http.HttpMethod;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link PastedIdWebFilter}.
 */
class PastedIdWebFilterTests {

	@ParameterizedTest
	@CsvSource({ "/actuator/locks?id=stock:a%3Ab%20c, stock:a%3Ab%20c",
			"/actuator/locks?token=1&id=stock:a%3Ab&store=redis, stock:a%3Ab",
			"/actuator/locks?id=stock%3Aa%3Ab, stock:a:b", "/actuator/locks?id=stock:a%253Ab, stock:a%3Ab",
			"/actuator/locksmith?id=stock:a%3Ab, stock:a:b", "/orders?id=stock:a%3Ab, stock:a:b" })
	void onlyAnIdThatWasPastedIntoTheUrlOfTheEndpointIsNotDecoded(String url, String expected) {
		AtomicReference<String> id = new AtomicReference<>();
		new PastedIdWebFilter(new PastedIds(() -> "/actuator/locks")).filter(
				MockServerWebExchange.from(MockServerHttpRequest.method(HttpMethod.GET, URI.create(url))),
				(exchange) -> Mono.fromRunnable(() -> id.set(exchange.getRequest().getQueryParams().getFirst("id"))))
			.block();
		assertThat(id).hasValue(expected);
	}

	@Test
	void reactiveApplicationHasOnlyTheReactiveFilter() {
		new ReactiveWebApplicationContextRunner().withUserConfiguration(LocksManagementContextConfiguration.class)
			.withPropertyValues(EndpointApplication.EXPOSED)
			.run((context) -> assertThat(context).hasSingleBean(PastedIdWebFilter.class)
				.doesNotHaveBean(PastedIdFilter.class));
	}

}
