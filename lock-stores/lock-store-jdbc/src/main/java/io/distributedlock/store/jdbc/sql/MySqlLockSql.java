package io.distributedlock.store.jdbc.sql;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;

/**
 * The statements of {@link MySqlLockStatements}. The forms for one lock and for a batch
 * consist of the same conditions. Driver and server parse a statement for each call, and
 * a derived table costs the server a temporary table. The forms for one lock are
 * therefore short and have none.
 */
final class MySqlLockSql {

	/** The start of the statement. */
	private static final String START = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

	/**
	 * Whether the current time is before the limit that follows. Only SYSDATE advances
	 * during a statement, and it uses the session's time zone. A change of the zone's
	 * offset, or the option sysdate-is-now, can only make the condition false.
	 */
	static final String BEFORE = "TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) BETWEEN 1 AND -1 - " + START + " + ";

	/** Rule D12. The variable is a number or a word, depending on the server. */
	static final String WRITABLE = "CONCAT(@@read_only) IN ('0', 'OFF')";

	private static final List<String> COLUMNS = List.of("lock_key", "lock_state", "attempt", "instance", "first_token",
			"last_token", "expires_at", "waited");

	/** Returns the token, and sets the insert id. Both parameters are the id's origin. */
	private static final String TOKEN = "LAST_INSERT_ID(" + START + " - CAST(? AS SIGNED)) + CAST(? AS SIGNED)";

	/** The parameters are the origin of the insert id, and the deadline. */
	private static final String IF_PERMITTED = " FROM DUAL WHERE " + START + " > ? AND " + WRITABLE
			+ " AND @@sql_mode NOT LIKE '%SIMULTANEOUS_ASSIGNMENT%' AND " + BEFORE + "?";

	private final String table;

	private final String into;

	private final String instance;

	private final Map<Kind, String> forOne = new EnumMap<>(Kind.class);

	MySqlLockSql(TableNames names, String instance) {
		this.table = names.locks();
		this.into = " INTO " + this.table + " (" + String.join(", ", COLUMNS) + ") SELECT ";
		this.instance = instance;
		this.forOne.put(Kind.ACQUIRE, "INSERT" + this.into + "?, 'H', ?, ?, " + TOKEN + ", " + START + " + ? - 1, "
				+ START + " + ?, 0" + IF_PERMITTED + updateIfAvailable("?", "?", "?", "?", "?"));
		for (Kind kind : List.of(Kind.RELEASE, Kind.KEEP, Kind.RENEW)) {
			// An update could skip a locked row only with a derived table.
			Map<String, String> changes = changes(kind, "?");
			this.forOne.put(kind, "REPLACE" + this.into
					+ COLUMNS.stream().map((name) -> changes.getOrDefault(name, name)).collect(Collectors.joining(", "))
					+ fromHeldRows(kind, 1));
		}
	}

	/**
	 * Returns the statement that acquires locks.
	 * @param origin the time that the insert id counts from
	 * @param limit the server time before which the statement must have a row
	 */
	Sql acquire(List<Request> requests, long origin, long limit) {
		if (requests.size() == 1) {
			Request one = requests.get(0);
			return Sql.of(one(Kind.ACQUIRE), one.key(), one.attempt(), this.instance, origin, origin, one.tokens(),
					one.ttlMicros(), origin, limit, one.attempt(), limit, one.attempt(), this.instance, one.ttlMicros(),
					one.tokens());
		}
		List<Object> values = new ArrayList<>(List.of(origin, origin, this.instance, limit, origin, limit));
		int rows = TableNames.padded(requests.size());
		for (int i = 0; i < rows; i++) {
			Request request = requests.get(i % requests.size());
			Collections.addAll(values, request.key(), request.attempt(), (i < requests.size()) ? request.tokens() : 0,
					request.ttlMicros());
		}
		// The table x is computed once, before any row is written. It sets the insert id.
		return Sql.of("INSERT" + this.into + "i.k, 'H', i.a, x.holder, x.t, x.t + i.c - 1, x.t + i.ttl, 0 FROM (SELECT "
				+ TOKEN + " AS t, CONVERT(? USING ascii) AS holder, CAST(? AS SIGNED) AS deadline" + IF_PERMITTED
				+ " LIMIT 1) x, ("
				+ repeat("SELECT ? AS k, CONVERT(? USING ascii) AS a, CAST(? AS SIGNED) AS c, CAST(? AS SIGNED) AS ttl",
						" UNION ALL ", rows)
				+ ") i WHERE i.c > 0" + updateIfAvailable("i.a", "x.deadline", "x.holder", "i.ttl", "i.c"),
				values.toArray());
	}

	/**
	 * Assignments run from left to right. The first one decides, and marks an acquired
	 * row with a first token above the last one, which no stored row has. Any other row
	 * remains unchanged, and replaces the insert id with a small number.
	 */
	private static String updateIfAvailable(String attempt, String deadline, String holder, String ttl, String tokens) {
		String acquired = " = IF(first_token > last_token, ";
		return " ON DUPLICATE KEY UPDATE first_token = IF(" + available("lock_state = 'R' AND attempt = " + attempt)
				+ " AND " + BEFORE + deadline + ", " + START + ", first_token), waited" + acquired
				+ "waited, LAST_INSERT_ID(waited + 1) - 1), lock_state" + acquired + "'H', lock_state), attempt"
				+ acquired + attempt + ", attempt), instance" + acquired + holder + ", instance), expires_at" + acquired
				+ "first_token + " + ttl + ", expires_at), last_token" + acquired + "first_token + " + tokens
				+ " - 1, last_token)";
	}

	/**
	 * Returns whether a row is free and has no waiters, or is reserved for the caller.
	 */
	private static String available(String reserved) {
		return "IF(expires_at > " + START + ", " + reserved + ", waited = 0) AND last_token < " + START;
	}

	/**
	 * Returns the query for the locks that are not free, or whose rows are locked.
	 * @param routed whether a middleware selects the server
	 */
	String unavailable(String keys, boolean routed) {
		// ShardingSphere ignores FOR UPDATE in a subquery, but sends this function to the
		// primary.
		return "SELECT l.lock_key" + (routed ? ", LAST_INSERT_ID()" : "") + " FROM " + table("l")
				+ " WHERE l.lock_key IN " + keys + " AND (SELECT COUNT(*) FROM " + table("f")
				+ " WHERE f.lock_key = l.lock_key AND " + available("0") + " FOR UPDATE SKIP LOCKED) = 0";
	}

	/**
	 * Returns the statement that releases, keeps or renews locks. It changes all rows or
	 * none, because a repeated release would report a lost lock.
	 */
	Sql update(Kind kind, List<Request> requests) {
		if (requests.size() == 1) {
			Request one = requests.get(0);
			return (kind == Kind.RELEASE) ? Sql.of(one(kind), one.key(), one.attempt())
					: Sql.of(one(kind), one.ttlMicros(), one.key(), one.attempt());
		}
		List<Request> padded = TableNames.padded(requests);
		int rows = padded.size();
		List<Object> values = new ArrayList<>();
		padded.forEach((request) -> Collections.addAll(values, request.key(), request.attempt()));
		if (kind != Kind.RELEASE) {
			padded.forEach((request) -> Collections.addAll(values, request.key(), request.ttlMicros()));
		}
		values.add(requests.size());
		Map<String, String> changes = changes(kind,
				"CASE l.lock_key " + repeat("WHEN ? THEN CAST(? AS SIGNED)", " ", rows) + " END");
		return Sql.of("UPDATE (SELECT lock_key AS k, attempt AS a, COUNT(*) OVER () AS n" + fromHeldRows(kind, rows)
				+ ") g STRAIGHT_JOIN " + table("l") + " ON l.lock_key = g.k AND l.attempt = g.a SET "
				+ COLUMNS.stream()
					.filter(changes::containsKey)
					.map((name) -> "l." + name + " = " + changes.get(name))
					.collect(Collectors.joining(", "))
				+ " WHERE g.n = ?", values.toArray());
	}

	/**
	 * Never waits for a row. The limit prevents the server from merging the query into an
	 * update.
	 */
	private String fromHeldRows(Kind kind, int rows) {
		return " FROM " + table("h") + " WHERE (" + repeat("lock_key = ? AND attempt = ?", " OR ", rows)
				+ ") AND lock_state = 'H' AND " + ((kind == Kind.RELEASE) ? "waited = 0 AND " : "") + WRITABLE + " AND "
				+ BEFORE + "expires_at AND expires_at > " + START + " LIMIT " + rows + " FOR UPDATE SKIP LOCKED";
	}

	private static Map<String, String> changes(Kind kind, String ttl) {
		String expiry = (kind == Kind.RELEASE) ? START : START + " + " + ttl;
		return (kind == Kind.RENEW) ? Map.of("expires_at", "GREATEST(expires_at, " + expiry + ")")
				: Map.of("lock_state", (kind == Kind.KEEP) ? "'C'" : "'F'", "attempt", "NULL", "instance", "NULL",
						"first_token", "0", "expires_at", expiry);
	}

	private String table(String alias) {
		return this.table + " " + alias + " FORCE INDEX (PRIMARY)";
	}

	private String one(Kind kind) {
		return Objects.requireNonNull(this.forOne.get(kind));
	}

	private static String repeat(String text, String separator, int count) {
		return String.join(separator, Collections.nCopies(count, text));
	}

}
