package io.distributedlock.store.jdbc.operation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.operation.Operation.Lane;
import io.distributedlock.store.jdbc.sql.LockStatements;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;

/**
 * The route that executes operations of one kind, for different locks, in one
 * auto-committed statement (rules D4 and D31).
 *
 * @param statements the fast path of the database
 */
public record FastStatements(LockStatements statements) implements Route {

	@Override
	public boolean accepts(Lane lane, List<Operation<?>> operations) {
		if (usesSeparateLanes()) {
			return lane.isQuick();
		}
		Kind kind = operations.get(0).lane().kind();
		Set<String> keys = new HashSet<>();
		return kind != null && this.statements.supports(kind) && operations.stream()
			.allMatch((each) -> each.lane().kind() == kind && !each.isAlone() && !each.skipped && keys.add(each.id()));
	}

	@Override
	public boolean usesAutoCommit() {
		return true;
	}

	@Override
	public boolean isDurable(List<Operation<?>> operations) {
		return this.statements.isDurable(kind(operations));
	}

	@Override
	public List<Runnable> run(Session session, List<Operation<?>> operations, boolean wait, long deadline)
			throws SQLException {
		Map<String, QuickOperation<?>> byKey = new HashMap<>();
		List<Request> requests = new ArrayList<>(operations.size());
		for (Operation<?> each : operations) {
			QuickOperation<?> operation = (QuickOperation<?>) each;
			byKey.put(operation.id(), operation);
			requests.add(operation.request());
		}
		List<Runnable> replies = new ArrayList<>(operations.size());
		this.statements.run(session, kind(operations), requests, deadline)
			.forEach((done) -> replies.add(() -> Objects.requireNonNull(byKey.get(done.key())).answeredQuickly(done)));
		return replies;
	}

	private static Kind kind(List<Operation<?>> operations) {
		return Objects.requireNonNull(operations.get(0).lane().kind());
	}

	@Override
	public boolean continuesOnNextRoute() {
		return !usesSeparateLanes();
	}

	@Override
	public boolean usesSeparateLanes() {
		return this.statements.usesSeparateLanes();
	}

	@Override
	public int concurrentReleases() {
		// While one batch waits for the disk, the next one is sent.
		return this.statements.isDurable(Kind.RELEASE) ? 2 : 1;
	}

}
