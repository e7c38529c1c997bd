package io.distributedlock.store.jdbc.row;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The stored rows of one lock, with a manual clock. Like a transaction, a command reads
 * only the entries that the lock's row announces, and writes only what has changed.
 */
final class SimulatedTable {

	static final Duration RESERVATION = Duration.ofSeconds(1);

	static final Duration ENTRY_TTL = Duration.ofSeconds(20);

	final List<Claim> entries = new ArrayList<>();

	final List<Signal> signals = new ArrayList<>();

	/** The database's time in microseconds. */
	long now = 1_000_000_000;

	/** Null until the first write. */
	LockRow stored;

	boolean subscribed = true;

	int writes;

	void advance(Duration time) {
		this.now += TimeUnit.MICROSECONDS.convert(time);
	}

	<R> R run(String instance, Function<LockRow, R> command) {
		LockRow row = read();
		row.begin(this.now, new Rules(instance, TimeUnit.MICROSECONDS.convert(RESERVATION),
				TimeUnit.MICROSECONDS.convert(ENTRY_TTL), this.subscribed));
		R reply = command.apply(row);
		row.end();
		if (row.needsWrite()) {
			write(row);
		}
		return reply;
	}

	private LockRow read() {
		LockRow last = this.stored;
		LockRow row = (last != null) ? new LockRow(last.key(), last.state(), last.attempt(), last.instance(),
				last.firstToken(), last.lastToken(), last.expiresAt(), last.waited()) : new LockRow("stock");
		this.entries.stream()
			.filter((entry) -> (entry.kind() == Claim.Kind.ALONE) ? row.read().wasWaited() : row.read().mayHaveClaims())
			.forEach(row::add);
		return row;
	}

	private void write(LockRow row) {
		this.writes++;
		this.stored = row.isChanged() ? row : this.stored;
		this.entries.removeAll(row.claims().removed());
		for (List<Claim> written : List.of(row.claims().added(), row.claims().updated())) {
			for (Claim entry : written) {
				this.entries.removeIf((old) -> old.row().equals(entry.row()));
				// A database need not return the entries in their order.
				this.entries.add(0, entry);
			}
		}
		this.signals.addAll(row.signals());
	}

}
