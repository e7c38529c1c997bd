package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link TransactionSnapshot} with drivers that do not reveal their state.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("gate")
class SnapshotWarningTests {

	private final Connection connection = mock();

	@Test
	void unknownDriverWarnsOnceAndOnlyAtRepeatableRead(CapturedOutput output) throws SQLException {
		given(this.connection.getTransactionIsolation()).willReturn(Connection.TRANSACTION_READ_COMMITTED);
		assertThat(checkTwice(output)).isEmpty();
		given(this.connection.getTransactionIsolation()).willReturn(Connection.TRANSACTION_REPEATABLE_READ);
		assertThat(checkTwice(output)).singleElement().asString().contains("WARN", "'stock'", "supported driver");
	}

	@Test
	void failingDriverWarnsOnce(CapturedOutput output) throws SQLException {
		given(this.connection.getTransactionIsolation()).willThrow(new SQLFeatureNotSupportedException());
		assertThat(checkTwice(output)).singleElement().asString().contains("WARN", "SQLFeatureNotSupportedException");
	}

	private List<String> checkTwice(CapturedOutput output) {
		TransactionSynchronizationManager.bindResource(this, new ConnectionHolder(this.connection));
		try {
			assertThat(TransactionSnapshot.isTaken("stock")).isFalse();
			assertThat(TransactionSnapshot.isTaken("stock")).isFalse();
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this);
		}
		return output.getAll().lines().filter((line) -> line.contains("snapshot cannot be checked")).toList();
	}

}
