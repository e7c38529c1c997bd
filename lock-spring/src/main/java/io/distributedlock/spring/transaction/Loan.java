package io.distributedlock.spring.transaction;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.datasource.KnownDataSource.Pool;

import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionSystemException;

/**
 * A connection for one transaction or scope in a callback of a finished transaction. It
 * is a {@link SpareConnection}, or the {@link IdleConnection} with the catalog and the
 * schema that its pool would restore. Confined to the thread of the callback.
 */
final class Loan {

	private final Connection connection;

	private final boolean spare;

	/** The steps that select the catalog and the schema of the caller again. */
	private final List<Restoration> restorations = new ArrayList<>();

	private boolean ended;

	private Loan(Connection connection, boolean spare) {
		this.connection = connection;
		this.spare = spare;
	}

	static Loan ofSpare(Connection connection) {
		return new Loan(connection, true);
	}

	static Loan ofTenant(Connection connection) {
		return new Loan(connection, false);
	}

	/** Prepares a connection that has no uncommitted statement. */
	static Loan ofIdle(Connection connection, DataSource pool) throws SQLException {
		Loan loan = new Loan(connection, false);
		Pool getters = KnownDataSource.of(pool.getClass()).pool();
		if (KnownDataSource.read(pool, getters.catalog()) instanceof String catalog && !catalog.isEmpty()) {
			String callers = connection.getCatalog();
			if (!catalog.equals(callers)) {
				connection.setCatalog(catalog);
				loan.restorations.add(() -> connection.setCatalog(callers));
			}
			commit(connection);
		}
		if (KnownDataSource.read(pool, getters.schema()) instanceof String schema && !schema.isEmpty()) {
			String callers = connection.getSchema();
			if (!schema.equals(callers)) {
				connection.setSchema(schema);
				loan.restorations.add(() -> connection.setSchema(callers));
			}
			commit(connection);
		}
		return loan;
	}

	Connection connection() {
		return this.connection;
	}

	boolean isSpare() {
		return this.spare;
	}

	boolean hasEnded() {
		return this.ended;
	}

	/** Returns a view of the connection whose {@code close} method ends the loan. */
	Connection endingOnClose() throws SQLException {
		Connection unclosable = new SingleConnectionDataSource(this.connection, true).getConnection();
		InvocationHandler target = Proxy.getInvocationHandler(unclosable);
		return (Connection) Proxy.newProxyInstance(ConnectionProxy.class.getClassLoader(),
				new Class<?>[] { ConnectionProxy.class }, (proxy, method, arguments) -> {
					if (method.getName().equals("close")) {
						end();
					}
					return target.invoke(proxy, method, arguments);
				});
	}

	/** Returns the connection to its pool or its owner, unless that has been done. */
	void end() {
		if (this.ended) {
			return;
		}
		this.ended = true;
		if (this.spare) {
			JdbcUtils.closeConnection(this.connection);
			return;
		}
		try {
			for (Restoration restoration : this.restorations) {
				restoration.run();
				commit(this.connection);
			}
		}
		catch (SQLException ex) {
			throw new TransactionSystemException("Could not restore the catalog and the schema of the connection", ex);
		}
	}

	// On PostgreSQL, the names are read and set in a transaction, which must not roll
	// back.
	private static void commit(Connection connection) throws SQLException {
		if (!connection.getAutoCommit()) {
			connection.commit();
		}
	}

	private interface Restoration {

		void run() throws SQLException;

	}

}
