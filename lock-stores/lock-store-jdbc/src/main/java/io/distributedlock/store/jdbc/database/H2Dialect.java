package io.distributedlock.store.jdbc.database;

import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;

import io.distributedlock.spi.internal.StoreFailures;

/**
 * H2 2.3.232 or later.
 */
final class H2Dialect implements SqlDialect {

	@Override
	public String displayName() {
		return "H2";
	}

	@Override
	public boolean matches(String product) {
		return product.equals("h2");
	}

	@Override
	public void requireSupportedVersion(DatabaseMetaData database) throws SQLException {
		int major = database.getDatabaseMajorVersion();
		if (major < 2 || (major == 2 && database.getDatabaseMinorVersion() < 3)) {
			throw StoreFailures.notExecuted("Locks require H2 2.3.232 or later, but the database has version "
					+ database.getDatabaseProductVersion() + ". Upgrade com.h2database:h2.", null);
		}
	}

	@Override
	public String clock() {
		// Only the timestamp in a version 7 UUID advances during a transaction.
		return "SELECT RANDOM_UUID(7)";
	}

	@Override
	public long readClock(ResultSet result) throws SQLException {
		return (UUID.fromString(result.getString(1)).getMostSignificantBits() >>> 16) * 1000;
	}

	@Override
	public boolean reportsReadOnly() {
		return false;
	}

	@Override
	public boolean usesReadTimeout() {
		// H2 would keep the timeout for the connection.
		return false;
	}

	@Override
	public JdbcErrors classifyState(String state) {
		return switch (state) {
			case "90131" -> JdbcErrors.CONFLICT;
			case "42S03", "42S04" -> JdbcErrors.NO_TABLE;
			case "90097" -> JdbcErrors.READ_ONLY;
			default -> JdbcErrors.OTHER;
		};
	}

	@Override
	public JdbcErrors classifyCode(int code, String state) {
		return (code == 50200 || code == 57014) ? JdbcErrors.BUSY : JdbcErrors.OTHER;
	}

}
