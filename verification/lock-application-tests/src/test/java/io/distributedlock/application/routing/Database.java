package io.distributedlock.application.routing;

import java.util.Locale;
import java.util.function.Supplier;

import io.distributedlock.application.Servers;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The routing keys. Each one names a schema that has its own connection pool.
 */
enum Database {

	/** The default target. As a replica, it never receives a change. */
	DEFAULT,

	SELECTED,

	OTHER,

	/** Rejects writes, but does not report that it is a replica. */
	REPLICA,

	WITHOUT_TABLES;

	static final ThreadLocal<Database> current = new ThreadLocal<>();

	String schema() {
		return "routing_" + name().toLowerCase(Locale.ROOT);
	}

	<T> T select(Supplier<T> code) {
		Database previous = current.get();
		current.set(this);
		try {
			return code.get();
		}
		finally {
			current.set(previous);
		}
	}

	/** Creates the wallet 1. */
	void reset(int balance) {
		execute("DROP SCHEMA IF EXISTS " + schema() + " CASCADE; CREATE SCHEMA " + schema());
		if (this != WITHOUT_TABLES) {
			execute("CREATE TABLE wallet (id bigint PRIMARY KEY, balance int, fee numeric(9, 2));"
					+ "CREATE TABLE wallet_labels (wallet_id bigint, labels text);" + "INSERT INTO wallet VALUES (1, "
					+ balance + ")");
		}
	}

	void execute(String sql) {
		new JdbcTemplate(new DriverManagerDataSource(Servers.POSTGRES.url()))
			.execute("SET search_path = " + schema() + ";" + sql);
	}

	int balance(long id) {
		return Integer
			.parseInt(Servers.POSTGRES.query("SELECT balance FROM " + schema() + ".wallet WHERE id = " + id).get(0));
	}

}
