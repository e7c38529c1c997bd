package io.distributedlock.sample.proof;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

import javax.sql.DataSource;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Holds up statements on a table, as a large or busy database would. The sample's own is
 * so fast that callers would hardly meet.
 */
final class SlowTable implements AutoCloseable {

	private final Connection connection;

	private final String table;

	SlowTable(DataSource database, String table) throws SQLException {
		this.connection = database.getConnection();
		this.table = table;
	}

	void holdReads() throws SQLException {
		lock("ACCESS EXCLUSIVE");
	}

	void holdWrites() throws SQLException {
		lock("SHARE");
	}

	private void lock(String mode) throws SQLException {
		this.connection.setAutoCommit(false);
		try (Statement statement = this.connection.createStatement()) {
			statement.execute("LOCK TABLE " + this.table + " IN " + mode + " MODE");
		}
	}

	/** Returns when the first statement has been held up for so long. */
	void delayFirstStatement(Trial trial, Duration delay) throws InterruptedException {
		// On this connection: those that are held up may have all others of the pool.
		JdbcClient.StatementSpec waiting = JdbcClient.create(new SingleConnectionDataSource(this.connection, true))
			.sql("SELECT EXISTS (SELECT FROM pg_locks WHERE relation = ?::regclass AND NOT granted)")
			.param(this.table);
		if (!trial.await(() -> waiting.query(Boolean.class).single())) {
			throw new ProofException("Timed out waiting for an instance to access table " + this.table
					+ ". See the logs of the instances.");
		}
		Thread.sleep(delay.toMillis());
	}

	@Override
	public void close() throws SQLException {
		try (this.connection) {
			if (!this.connection.getAutoCommit()) {
				this.connection.rollback();
			}
		}
	}

}
