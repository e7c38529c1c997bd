package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out what a server lets scripts do, by doing it. What a server says of itself, its
 * version and its kind, is no help: services differ from what they claim to be, and
 * proxies claim what is behind them.
 */
public final class ServerProbe {

	private static final Logger logger = LoggerFactory.getLogger(ServerProbe.class);

	private static final int TRIES = 3;

	/**
	 * Enough to meet each node, and a slot that one does not have, even if it has three
	 * quarters.
	 */
	private static final int SAMPLES = 32;

	/** The timeouts before any node has replied. A failed node can have most slots. */
	private static final int FIRST_TIMEOUTS = 9;

	/** Enough to meet one that is not with the mark, even if its server has most keys. */
	private static final int KEYS_TO_FIND = 32;

	/** A key that one server has and another looks for is gone each time. */
	private static final int LOSSES = 5;

	private static final String NO_TOKENS = "0".repeat(32);

	private final RedisTransport transport;

	private final String instanceId;

	private final Duration timeout;

	public ServerProbe(RedisTransport transport, String instanceId, Duration timeout) {
		this.transport = transport;
		this.instanceId = instanceId;
		this.timeout = timeout;
	}

	/**
	 * Finds the dialect in which the server refuses least. Where nothing helps it is the
	 * common one, and {@link #refusals} says what is wrong.
	 * @param layout how keys are named if the server does not spread them
	 * @throws StoreException if the server does not answer, or is one node of a Cluster
	 */
	public RedisDialect findDialect(KeyLayout layout) {
		return find(layout, true);
	}

	/**
	 * The same for a server that has to be a single one.
	 */
	public RedisDialect findDialectOfOne(KeyLayout layout) {
		return find(layout, false);
	}

	private RedisDialect find(KeyLayout layout, boolean mayHaveShards) {
		try {
			return findBest(layout, mayHaveShards);
		}
		catch (StoreException ex) {
			// Any of the keys may be the first one that the node does not have.
			throw isOfOneNode(ex) ? oneNode(ex) : ex;
		}
	}

	private RedisDialect findBest(KeyLayout layout, boolean mayHaveShards) {
		RedisDialect best = RedisDialect.common(layout);
		Findings findings = tryOut(best);
		RedisDialect next = findings.suggestion(best);
		while (next != null && (mayHaveShards || !next.layout().isCluster())) {
			Findings better = tryOut(next);
			if (better.count() >= findings.count()) {
				break;
			}
			best = next;
			findings = better;
			next = findings.suggestion(best);
		}
		if (!this.transport.cluster() && findings.failure() == null) {
			// A transient rejection must not skip the test that selects the key layout.
			boolean testable = mayHaveShards ? findings.count() == 0 : findings.refusals().isEmpty();
			best = testable ? together(best, mayHaveShards) : best;
			if (best.layout().isCluster()) {
				checkAllSlots(best);
			}
		}
		if (!best.equals(RedisDialect.common(layout))) {
			logger.info("Redis at {}: {}", this.transport.address(), best.reasons());
		}
		return best;
	}

	/**
	 * Some proxies look at the first key only, and never say that others belong
	 * elsewhere. What one script writes there, the next one does not find.
	 */
	private RedisDialect together(RedisDialect dialect, boolean mayHaveShards) {
		if (!isTornApart(dialect)) {
			return dialect;
		}
		if (mayHaveShards && !dialect.layout().isCluster() && !isTornApart(dialect.onShards())) {
			return dialect.onShards();
		}
		throw StoreFailures.notExecuted("Redis at " + this.transport.address()
				+ " does not store the keys of a lock on the same server."
				+ " A proxy appears to route each key separately. "
				+ (mayHaveShards ? "Enable hash tags (the part of a key between braces) in the proxy, or "
						: "A Redlock server must be a standalone server, so ")
				+ "connect directly to the server.", null);
	}

	/**
	 * Two keys can have the same server by chance, so it takes several. And a key can be
	 * gone by chance, after a failover, a FLUSHALL or an eviction, so it takes the same
	 * one several times.
	 */
	private boolean isTornApart(RedisDialect dialect) {
		List<String> ids = Stream.generate(() -> "~probe:" + AttemptId.random()).limit(KEYS_TO_FIND).toList();
		return lost(dialect, ids).stream().anyMatch((id) -> isAlwaysLost(dialect, id));
	}

	private boolean isAlwaysLost(RedisDialect dialect, String id) {
		return IntStream.range(1, LOSSES).noneMatch((again) -> lost(dialect, List.of(id)).isEmpty());
	}

	/**
	 * Writes grants and looks for them.
	 * @return those that are not found, without those that could not be written
	 */
	private List<String> lost(RedisDialect dialect, List<String> ids) {
		AttemptId attempt = AttemptId.random();
		byte[] grant = Ascii.bytes("1h" + attempt + NO_TOKENS + this.instanceId);
		List<String> written = whereAnswer(ids, (id) -> send(true, dialect, id, grant),
				(reply) -> isWritten(dialect, reply));
		List<String> lost = whereAnswer(written, (id) -> renew(dialect, id, attempt),
				(answer) -> !Ascii.text(answer.get(0)).equals("Y"));
		// Without a record to leave, the probe deletes the key.
		whereAnswer(written, (id) -> send(true, dialect, id, null), List::isEmpty);
		return lost;
	}

	private boolean isWritten(RedisDialect dialect, List<byte[]> reply) {
		List<Refusal> rejected = parse(reply).stream().filter((refusal) -> !refusal.isOptional()).toList();
		if (!rejected.isEmpty() && !dialect.layout().isCluster()) {
			throw new UnknownLayoutException(RedisErrors.reported(rejected.get(0).said(), this.transport.address()));
		}
		return rejected.isEmpty();
	}

	/**
	 * Asks all at once if that is one round trip. A client that blocks would open a
	 * connection for each.
	 */
	private List<String> whereAnswer(List<String> ids, Function<String, CompletableFuture<List<byte[]>>> question,
			Predicate<List<byte[]>> filter) {
		if (!this.transport.pipelines()) {
			return ids.stream().filter((id) -> filter.test(await(question.apply(id)))).toList();
		}
		List<CompletableFuture<List<byte[]>>> answers = ids.stream().map(question).toList();
		return IntStream.range(0, ids.size())
			.filter((i) -> filter.test(await(answers.get(i))))
			.mapToObj(ids::get)
			.toList();
	}

	/**
	 * Looks for a lock record as a renewal does.
	 */
	private CompletableFuture<List<byte[]>> renew(RedisDialect dialect, String id, AttemptId attempt) {
		return this.transport.run(dialect.text(LockScript.RENEW), true, List.of(dialect.layout().record(id)),
				List.of(Ascii.bytes(attempt + "1")));
	}

	private Findings tryOut(RedisDialect dialect) {
		StoreException last = null;
		for (int i = 0; i < (this.transport.cluster() ? 1 : TRIES); i++) {
			try {
				return new Findings(run(true, dialect).stream().filter((refusal) -> !refusal.isOptional()).toList(),
						null);
			}
			catch (StoreException ex) {
				if (isOfOneNode(ex)) {
					throw ex;
				}
				if (!ex.isRetryable()) {
					return new Findings(List.of(), ex);
				}
				last = ex;
			}
		}
		if (this.transport.cluster()) {
			// Other nodes may be well.
			return new Findings(List.of(), last);
		}
		throw (last != null) ? last : new IllegalStateException();
	}

	/**
	 * Behind one address all slots have to be served.
	 */
	private void checkAllSlots(RedisDialect dialect) {
		for (int i = 0; i < SAMPLES; i++) {
			await(renew(dialect, "~probe:" + i, AttemptId.random()));
		}
	}

	/**
	 * A client that knows of a Cluster would have followed.
	 */
	private boolean isOfOneNode(StoreException ex) {
		return !this.transport.cluster() && ex.getCause() != null && RedisErrors.of(ex.getCause()) == RedisErrors.MOVED;
	}

	private static StoreException oneNode(StoreException ex) {
		return StoreFailures.notExecuted(String.valueOf(ex.getMessage()), ex.getCause());
	}

	/**
	 * Returns what the server refuses of what locks need.
	 * @throws StoreException if it refuses the script as a whole
	 */
	List<Refusal> refusals(RedisDialect dialect) {
		try {
			run(false, dialect);
		}
		catch (StoreException ex) {
			if (ex.getCause() == null || RedisErrors.of(ex.getCause()) != RedisErrors.NOSCRIPT) {
				throw ex;
			}
		}
		// Also if the server knows the text already: it may forget it.
		return run(true, dialect);
	}

	/**
	 * Returns how long ago, by the server's clock, locks were last taken under the names
	 * of the other layout, null if never.
	 */
	@Nullable Duration sinceOthers(RedisDialect dialect) {
		KeyLayout other = dialect.layout().other();
		List<byte[]> marks = IntStream.range(0, other.buckets()).mapToObj(other::mark).toList();
		List<byte[]> highest = await(
				this.transport.run(LockScript.MARKS.text(ScriptClock.TIME), true, marks, List.of()));
		return highest.isEmpty() ? null
				: Duration.of(now(dialect) - Long.parseLong(Ascii.text(highest.get(0))), ChronoUnit.MICROS);
	}

	/**
	 * Returns what the server's clock shows, in microseconds.
	 */
	private long now(RedisDialect dialect) {
		String id = "~probe:" + AttemptId.random();
		List<byte[]> keys = new ArrayList<>();
		dialect.addKeys(id, keys);
		dialect.complete(LockScript.INSPECT, dialect.layout().bucket(id), keys);
		return Long.parseLong(Ascii
			.text(await(this.transport.run(dialect.text(LockScript.INSPECT), true, keys, List.of(Ascii.ONE))).get(3)));
	}

	/**
	 * Nodes of a Cluster may permit different things, so several are asked. One that does
	 * not answer must not keep the others from it.
	 */
	private List<Refusal> run(boolean withSource, RedisDialect dialect) {
		if (!this.transport.cluster()) {
			return runOnce(withSource, dialect).stream().distinct().toList();
		}
		Set<Refusal> refusals = new LinkedHashSet<>();
		StoreException failure = null;
		boolean replied = false;
		int timeouts = 0;
		for (int i = 0; i < (replied ? SAMPLES : 4 * SAMPLES) && timeouts < (replied ? TRIES : FIRST_TIMEOUTS); i++) {
			try {
				refusals.addAll(runOnce(withSource, dialect));
				replied = true;
			}
			catch (StoreException ex) {
				if (!ex.isRetryable()) {
					throw ex;
				}
				failure = ex;
				replied |= RedisErrors.of(ex) == RedisErrors.NOSCRIPT;
				timeouts += RedisErrors.isTimeout(ex) ? 1 : 0;
			}
		}
		if (!replied) {
			throw Objects.requireNonNull(failure);
		}
		return List.copyOf(refusals);
	}

	private List<Refusal> runOnce(boolean withSource, RedisDialect dialect) {
		return parse(await(send(withSource, dialect, "~probe:" + AttemptId.random(), null)));
	}

	private static List<Refusal> parse(List<byte[]> said) {
		List<Refusal> refusals = new ArrayList<>();
		for (int i = 0; i + 1 < said.size(); i += 2) {
			refusals.add(new Refusal(Ascii.text(said.get(i)).toUpperCase(Locale.ROOT), Ascii.text(said.get(i + 1))));
		}
		return refusals;
	}

	private CompletableFuture<List<byte[]>> send(boolean withSource, RedisDialect dialect, String id,
			byte @Nullable [] leftRecord) {
		KeyLayout layout = dialect.layout();
		int bucket = layout.bucket(id);
		List<byte[]> keys = new ArrayList<>(List.of(layout.mark(bucket)));
		dialect.addLeaseKeys(id, keys);
		if (!layout.isCluster()) {
			// As if several locks were asked for; and three cannot all have the mark's
			// slot.
			keys.add(layout.record(id + "1"));
			keys.add(layout.record(id + "2"));
		}
		dialect.complete(LockScript.PROBE, bucket, keys);
		List<byte[]> arguments = new ArrayList<>(List.of(layout.channel(this.instanceId), layout.idOffset(bucket)));
		if (leftRecord != null) {
			arguments.add(leftRecord);
		}
		return this.transport.run(dialect.text(LockScript.PROBE), withSource, keys, arguments);
	}

	private <T> T await(CompletableFuture<T> future) {
		return this.transport.await(future, this.timeout);
	}

	/**
	 * A command that was refused.
	 *
	 * @param command its name
	 * @param said what the server said
	 */
	record Refusal(String command, String said) {

		/**
		 * Returns whether locks work without the command. Its rejection must not
		 * influence the key layout, on which all instances have to agree.
		 */
		boolean isOptional() {
			// A proxy can replace the command with its sharded form.
			return this.command.equals("PUBLISH") || this.command.equals("SPUBLISH");
		}

		/**
		 * Tells whether it may be permitted later without anybody changing a setting.
		 */
		boolean passes() {
			RedisErrors kind = RedisErrors.of(this.said);
			return kind != null && kind.isRetryable();
		}

	}

	/**
	 * What came out in one dialect.
	 *
	 * @param refusals commands that were refused
	 * @param failure why the script did not run at all, null if it did
	 */
	private record Findings(List<Refusal> refusals, @Nullable StoreException failure) {

		long count() {
			return (this.failure != null) ? Long.MAX_VALUE
					: this.refusals.stream().filter((refusal) -> !refusal.passes()).count();
		}

		/**
		 * Returns the dialect to try next, null if there is none.
		 */
		@Nullable RedisDialect suggestion(RedisDialect tried) {
			if (count() == 0) {
				return null;
			}
			if (isOfSlots()) {
				return tried.layout().isCluster() ? null : tried.onShards();
			}
			if (this.failure != null) {
				// Some end a script whatever it does about errors: ask for as little as
				// possible.
				return (isOfTheScript(this.failure) && !tried.declaresKeys())
						? tried.declaringKeys().with(ScriptClock.KEY) : null;
			}
			if (refuses("TIME")) {
				return (tried.clock() != ScriptClock.KEY) ? tried.with(ScriptClock.KEY) : null;
			}
			if (tried.clock() == ScriptClock.TIME && this.refusals.stream().anyMatch(Findings::isForTheClock)) {
				return tried.with(ScriptClock.REPLICATED);
			}
			return tried.declaresKeys() ? null : tried.declaringKeys();
		}

		private static boolean isOfTheScript(StoreException failure) {
			RedisErrors kind = (failure.getCause() != null) ? RedisErrors.of(failure.getCause()) : RedisErrors.OTHER;
			return kind == RedisErrors.SCRIPT || kind == RedisErrors.FORBIDDEN || kind == RedisErrors.UNKNOWN_COMMAND;
		}

		private boolean isOfSlots() {
			return (this.failure != null && this.failure.getCause() != null
					&& RedisErrors.of(this.failure.getCause()) == RedisErrors.CROSSSLOT)
					|| this.refusals.stream()
						.anyMatch((refusal) -> RedisErrors.of(refusal.said()) == RedisErrors.CROSSSLOT);
		}

		private boolean refuses(String command) {
			return this.refusals.stream().anyMatch((refusal) -> refusal.command().equals(command) && !refusal.passes());
		}

		private static boolean isForTheClock(Refusal refusal) {
			return refusal.said().contains("deterministic");
		}

	}

}
