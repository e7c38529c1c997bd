package io.distributedlock.store.jdbc.database;

import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.UUID;

/**
 * H2 2.2.224 or later.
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
	public String clock() {
		// Only the timestamp in a version 7 UUID advances during a transaction.
		// Without it, the time is that of the first query for it in the transaction.
		return Version.HAS_TIME_UUID ? "SELECT RANDOM_UUID(7)" : "SELECT CURRENT_TIMESTAMP";
	}

	@Override
	public long readClock(ResultSet result) throws SQLException {
		if (!Version.HAS_TIME_UUID) {
			return ChronoUnit.MICROS.between(Instant.EPOCH, result.getObject(1, OffsetDateTime.class).toInstant());
		}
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

	/**
	 * Initialized on first use, when a connection has already registered the driver.
	 */
	private static final class Version {

		/** Spring Boot 3.2 and 3.3 manage H2 2.2, which has no version 7 UUIDs. */
		static final boolean HAS_TIME_UUID = DriverManager.drivers()
			.noneMatch((driver) -> driver.getClass().getName().equals("org.h2.Driver") && driver.getMajorVersion() == 2
					&& driver.getMinorVersion() < 3);

	}

}
