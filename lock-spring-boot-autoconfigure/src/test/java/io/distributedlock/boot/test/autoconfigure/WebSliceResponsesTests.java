package io.distributedlock.boot.test.autoconfigure;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.reactive.config.EnableWebFlux;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the HTTP responses that {@link AutoConfigureDistributedLock} provides.
 */
@WebMvcTest
@AutoConfigureDistributedLock
@Import({ LockedSlices.ShopController.class, LockedSlices.Shop.class })
@Tag("all")
class WebSliceResponsesTests {

	private static final LockRequest OTHER_BUYER = LockRequest.of("stock", "42")
		.withOwner(LockOwner.create("another buyer"));

	@Test
	void contentionIsAConflictInSpringMvc(@Autowired MockMvcTester web, @Autowired LockTemplate locks) {
		try (Lease lease = locks.acquire(OTHER_BUYER)) {
			assertThat(web.get().uri("/buy/42")).hasStatus(HttpStatus.CONFLICT)
				.hasContentType(MediaType.APPLICATION_PROBLEM_JSON);
			lease.assertHeld();
		}
	}

	@Test
	void contentionIsAConflictInWebFlux() {
		new ReactiveWebApplicationContextRunner().withUserConfiguration(ReactiveSlice.class)
			.withPropertyValues("distributed-lock.store=memory")
			.run((context) -> {
				WebTestClient web = WebTestClient.bindToApplicationContext(context).build();
				try (Lease lease = context.getBean(LockTemplate.class).acquire(OTHER_BUYER)) {
					web.get().uri("/buy/42").exchange().expectStatus().isEqualTo(HttpStatus.CONFLICT);
					lease.assertHeld();
				}
			});
	}

	@EnableWebFlux
	@AutoConfigureDistributedLock
	@Import({ LockedSlices.ShopController.class, LockedSlices.Shop.class })
	static class ReactiveSlice {

	}

}
