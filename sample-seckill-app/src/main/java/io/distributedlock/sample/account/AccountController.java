package io.distributedlock.sample.account;

import io.distributedlock.sample.shop.Checks;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/**
 * Balances over HTTP.
 */
@RestController
class AccountController {

	private final Accounts accounts;

	AccountController(Accounts accounts) {
		this.accounts = accounts;
	}

	@GetMapping("/api/accounts/{id}")
	Account account(@PathVariable String id) {
		return new Account(id, this.accounts.balance(Checks.id("id", id)));
	}

	record Account(String id, long balance) {
	}

}
