package io.distributedlock.store.jdbc.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

import io.distributedlock.store.jdbc.sql.LockTables.Reservation;

/**
 * Reads the result of {@link LockTables#reservations}. Each row has a key, an attempt and
 * a position. A negative position is a reservation or, without an attempt, a kept key.
 */
final class PollRows {

	/** A position also counts expired entries, so the first one may not be alive. */
	private static final int FIRST_ENTRIES = 3;

	private PollRows() {
	}

	static Set<Reservation> read(ResultSet result, IntConsumer ahead, Consumer<Reservation> nextAfterKeptKey)
			throws SQLException {
		Set<Reservation> reservations = new HashSet<>();
		Set<String> keptKeys = new HashSet<>();
		List<Reservation> firstEntries = new ArrayList<>();
		while (result.next()) {
			String key = result.getString(1);
			String attempt = result.getString(2);
			int position = result.getInt(3);
			if (position >= 0) {
				ahead.accept(position);
				if (attempt != null && position < FIRST_ENTRIES) {
					firstEntries.add(new Reservation(key, attempt));
				}
			}
			else if (attempt != null) {
				reservations.add(new Reservation(key, attempt));
			}
			else {
				keptKeys.add(key);
			}
		}
		firstEntries.stream().filter((entry) -> keptKeys.contains(entry.key())).forEach(nextAfterKeptKey);
		return reservations;
	}

}
