package io.distributedlock.sample.account;

import java.util.Map;
import java.util.TreeMap;

import io.distributedlock.sample.shop.ShopException;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * Balances in cents. Whoever changes one holds the lock of its account from before
 * reading it.
 */
@Repository
public class Accounts {

	/** Name of the lock of an account; the key is its id. */
	public static final String LOCK = "account";

	private final JdbcClient jdbc;

	Accounts(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	/**
	 * Reads a balance.
	 * @param id which account
	 * @return the balance
	 * @throws ShopException if there is no such account
	 */
	public long balance(String id) {
		return this.jdbc.sql("SELECT balance FROM account WHERE id = ?")
			.param(id)
			.query(Long.class)
			.optional()
			.orElseThrow(() -> new ShopException.NotFound("account", id));
	}

	/**
	 * Writes balances, in the order of their ids, as all transactions go to rows.
	 * @param balances the new balance of each account
	 */
	public void setBalances(Map<String, Long> balances) {
		new TreeMap<>(balances).forEach((id,
				balance) -> this.jdbc.sql("UPDATE account SET balance = ? WHERE id = ?").params(balance, id).update());
	}

}
