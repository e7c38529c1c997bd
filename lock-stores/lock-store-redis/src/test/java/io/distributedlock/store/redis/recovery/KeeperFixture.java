package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.junit.jupiter.api.AfterEach;

/**
 * A store without threads, whose server replies as the test specifies. An operation is
 * named by its script and its lock id, such as {@code CHECK stock}. By default, the
 * server reports a pause, so that no test depends on how long a verification is trusted.
 */
abstract class KeeperFixture {

	static final Duration TTL = Duration.ofHours(1);

	static final Duration TIMEOUT = Duration.ofSeconds(30);

	static final long TIME = 1_800_000_000_000_000L;

	static final String VISIT = "RECOVER";

	static final String ERROR = "ELOADING Redis is loading the dataset";

	private static final RedisDialect DIALECT = RedisDialect.common(new KeyLayout("lock:", false));

	private static final String RECORD_PREFIX = "lock:l:";

	final ScriptedTransport transport = new ScriptedTransport();

	final Primaries primaries = new Primaries(DIALECT, "nowhere", "jvm-1",
			new Replication(ReplicaRule.NONE, this.transport, DIALECT, new PrimaryTracker(), null));

	final Dispatcher dispatcher = new Dispatcher(this.transport, this.primaries,
			new Heartbeat(this.transport, TIMEOUT));

	final StoreContext context = context(true);

	final HeldRecords records = this.context.records();

	private final Map<String, Queue<String>> replies = new HashMap<>();

	private String primary = "";

	private int replicas;

	private long pauseEnd = TIME + 1;

	@AfterEach
	void closeDispatcher() {
		this.dispatcher.close();
	}

	final StoreContext context(boolean keepsRecords) {
		return new StoreContext(this.primaries, "nowhere", StoreOptions.defaults(), () -> true, this.dispatcher,
				keepsRecords);
	}

	/** Replaces the server, and lets the store know of it. */
	final void meet(String id) {
		this.primary = id;
		replicasOnline(0);
	}

	/** Sets the rest of the pause that the server reports. */
	final void pause(Duration rest) {
		this.pauseEnd = TIME + rest.toNanos() / 1000;
	}

	/** Changes the replicas of the server, and lets the store know of them. */
	final void replicasOnline(int count) {
		this.replicas = count;
		long now = System.nanoTime();
		this.primaries.reported(0, new ServerReport(TIME, this.pauseEnd, this.primary, count, "", ""), now, now);
	}

	final HeldRecord hold(String id) {
		return hold(id, HeldRecord.EXCLUSIVE, System.nanoTime(), TTL);
	}

	final HeldRecord hold(String id, char kind, long sentAt, Duration ttl) {
		HeldRecord record = new HeldRecord(id, kind, AttemptId.random(), 7, sentAt);
		this.records.add(record, this.primary, sentAt, ttl);
		return record;
	}

	/** Sets the next replies to an operation. By default, it succeeds. */
	final void reply(String operation, String... next) {
		this.replies.put(operation, new ArrayDeque<>(List.of(next)));
	}

	/** Replies to all calls, including those that a reply causes. */
	final List<String> serve() {
		List<String> operations = new ArrayList<>();
		while (this.transport.hasCalls()) {
			operations.addAll(serve(this.transport.take()));
		}
		return operations;
	}

	final List<String> serve(ScriptCall call) {
		List<String> operations = call.keys()
			.stream()
			.filter((key) -> key.startsWith(RECORD_PREFIX))
			.map((key) -> call.script() + " " + key.substring(RECORD_PREFIX.length()))
			.toList();
		if (operations.isEmpty()) {
			operations = List.of(VISIT);
		}
		List<String> lines = new ArrayList<>();
		if (call.script() == LockScript.RECOVER) {
			lines.add("!" + TIME + "," + this.pauseEnd + "," + this.primary + "," + this.replicas + ",");
		}
		else if (call.script() == LockScript.LEASE) {
			lines.add(Long.toString(TIME));
		}
		boolean releases = List
			.of(LockScript.LEASE, LockScript.SHARE_RELEASE, LockScript.FORCE_RELEASE, LockScript.CLEAR_KEPT_KEY)
			.contains(call.script());
		for (String operation : operations) {
			Queue<String> next = this.replies.get(operation);
			lines.add((next != null && !next.isEmpty()) ? next.remove() : (releases ? "F" : "Y"));
		}
		call.reply(String.join("\n", lines));
		return operations;
	}

}
