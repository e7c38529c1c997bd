package io.distributedlock.sample.transfer;

import io.distributedlock.sample.shop.Checks;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Transfers over HTTP: the audit entry, with 200 if money was moved and 422 if not.
 */
@RestController
class TransferController {

	private final TransferService transfers;

	TransferController(TransferService transfers) {
		this.transfers = transfers;
	}

	@PutMapping("/api/transfers/{id}")
	ResponseEntity<AuditEntry> transfer(@PathVariable String id, @RequestBody Request request) {
		Transfer transfer = new Transfer(Checks.id("id", id), Checks.id("userId", request.userId()),
				Checks.id("from", request.from()), Checks.id("to", request.to()), request.amount());
		AuditEntry entry = this.transfers.transfer(transfer, System.nanoTime());
		boolean done = entry.result() == Transfer.Result.DONE;
		return ResponseEntity.status(done ? HttpStatus.OK : HttpStatus.UNPROCESSABLE_CONTENT).body(entry);
	}

	record Request(@Nullable String userId, @Nullable String from, @Nullable String to, long amount) {
	}

}
