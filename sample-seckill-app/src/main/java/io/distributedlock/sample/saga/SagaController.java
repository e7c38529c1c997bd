package io.distributedlock.sample.saga;

import io.distributedlock.sample.shop.Checks;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Sagas over HTTP: 200 if one has ended, in whichever way, and 202 while it goes on.
 */
@RestController
class SagaController {

	private final SagaService sagas;

	SagaController(SagaService sagas) {
		this.sagas = sagas;
	}

	@PutMapping("/api/sagas/{id}")
	ResponseEntity<Saga> order(@PathVariable String id, @RequestBody Request request) {
		Saga saga = this.sagas.order(Checks.id("id", id), Checks.id("article", request.article()),
				Checks.id("account", request.account()), Checks.id("country", request.country()));
		return ResponseEntity.status(saga.hasEnded() ? HttpStatus.OK : HttpStatus.ACCEPTED).body(saga);
	}

	record Request(@Nullable String article, @Nullable String account, @Nullable String country) {
	}

}
