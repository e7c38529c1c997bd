package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

import io.distributedlock.store.jdbc.database.SqlDialect;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.sql.ClaimTables.Writer;

/**
 * Refreshes or deletes many queue entries of a lock in one statement, because a batch
 * would keep its row locked for one round trip per entry (rule D13). Without the index
 * hints, the server could scan the table and wait for the claims of other locks.
 *
 * @param names the names of the tables
 * @param dialect the dialect of the database
 */
record QueueWrites(TableNames names, SqlDialect dialect) {

	private static final int MOST_LISTED = 512;

	/** Removes the claims that it has written from the changes of the row. */
	void write(Connection connection, LockRow row, Writer writer) throws SQLException {
		String ofLock = " WHERE lock_key = " + this.names.key();
		List<Claim> removed = row.claims().removed().stream().filter(QueueWrites::isEntry).toList();
		if (removed.size() > 1 && !this.dialect.deletesSingleRows(connection)) {
			write(writer, removed, this.dialect.deleteByKey(this.names.claims()) + ofLock, row.key());
			row.claims().removed().removeAll(Set.copyOf(removed));
		}
		List<Claim> refreshed = row.claims()
			.updated()
			.stream()
			.filter((claim) -> isEntry(claim) && row.claims().isRefresh(claim))
			.toList();
		if (refreshed.size() > 1) {
			// A transaction reads the clock once, so its entries expire together.
			write(writer, refreshed, "UPDATE " + this.names.claims() + " " + this.dialect.lockHint(false)
					+ " SET expires_at = ?" + ofLock, refreshed.get(0).expiresAt(), row.key());
			row.claims().updated().removeAll(Set.copyOf(refreshed));
		}
	}

	private static boolean isEntry(Claim claim) {
		return claim.kind() != Claim.Kind.ALONE && claim.state() == Claim.State.WAITING;
	}

	private static void write(Writer writer, List<Claim> claims, String sql, Object... parameters) throws SQLException {
		for (int from = 0; from < claims.size(); from += MOST_LISTED) {
			int count = TableNames.padded(Math.min(MOST_LISTED, claims.size() - from));
			Object[] values = Arrays.copyOf(parameters, parameters.length + count);
			for (int i = 0; i < count; i++) {
				values[parameters.length + i] = claims.get(Math.min(from + i, claims.size() - 1)).attempt();
			}
			writer.write(sql + " AND attempt IN (" + "?, ".repeat(count - 1) + "?)", List.<Object[]>of(values));
		}
	}

}
