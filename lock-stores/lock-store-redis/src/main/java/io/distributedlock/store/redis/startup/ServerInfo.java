package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockKey;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import org.jspecify.annotations.Nullable;

/**
 * Reads what servers say of themselves in {@code INFO}.
 */
public final class ServerInfo {

	/** Enough keys to meet each of a few shards. Of many, some are missed. */
	private static final int SAMPLES = 32;

	private static final Duration SHARDS_KEPT = Duration.ofHours(1);

	private final RedisTransport transport;

	private final KeyLayout layout;

	private final Primaries primaries;

	private final Duration timeout;

	private volatile @Nullable Shards shards;

	public ServerInfo(RedisTransport transport, Primaries primaries, Duration timeout) {
		this.transport = transport;
		this.layout = primaries.dialect().layout();
		this.primaries = primaries;
		this.timeout = timeout;
	}

	/**
	 * Asks the primary of a key, or without one the primaries of some keys.
	 */
	public List<StoreServer> servers(@Nullable LockKey key) {
		if (!this.transport.cluster()) {
			return List.of(server(parse(this.transport.info("all"))));
		}
		return ((key != null) ? List.of(key.id()) : keyOfEachShard()).stream().map(this::serverOf).toList();
	}

	private List<String> keyOfEachShard() {
		Shards known = this.shards;
		if (known == null || System.nanoTime() - known.foundAt > SHARDS_KEPT.toNanos()) {
			Map<String, String> byServer = new TreeMap<>();
			IntStream.range(0, SAMPLES)
				.mapToObj((i) -> "~probe:" + i)
				.forEach((id) -> byServer.put(serverOf(id).id(), id));
			known = new Shards(System.nanoTime(), List.copyOf(byServer.values()));
			this.shards = known;
		}
		return known.keys;
	}

	private StoreServer serverOf(String id) {
		CompletableFuture<List<byte[]>> answer = this.transport.run(LockScript.INFO.text(ScriptClock.TIME), true,
				List.of(this.layout.record(id)), List.of());
		return server(parse(Ascii.text(this.transport.await(answer, this.timeout).get(0))));
	}

	static Map<String, String> parse(String info) {
		Map<String, String> values = new HashMap<>();
		for (String line : info.split("\\r?\\n")) {
			int colon = line.indexOf(':');
			if (colon > 0) {
				values.put(line.substring(0, colon), line.substring(colon + 1).trim());
			}
		}
		return values;
	}

	private StoreServer server(Map<String, String> info) {
		try {
			int replicas = Integer.parseInt(field(info, "connected_slaves"));
			String policy = field(info, "maxmemory_policy");
			String micros = field(info, "server_time_usec");
			return new StoreServer(field(info, "run_id"), Instant.EPOCH.plus(Long.parseLong(micros), ChronoUnit.MICROS),
					Duration.ofSeconds(Long.parseLong(field(info, "uptime_in_seconds"))),
					!info.getOrDefault("second_repl_offset", "-1").equals("-1"), replicas,
					this.primaries.replication().demandedOf(replicas), field(info, "aof_enabled").equals("1"),
					this.primaries.eviction().evictsLocks(policy) ? policy : null,
					Long.parseLong(field(info, "evicted_keys")), calls(info, "flushall") + calls(info, "flushdb"));
		}
		catch (NumberFormatException ex) {
			throw StoreFailures.notExecuted(
					"The INFO output of Redis at " + this.transport.address() + " cannot be read: " + ex.getMessage(),
					ex);
		}
	}

	/** Services leave out fields, and a guess would end as a wrong cause. */
	private String field(Map<String, String> info, String name) {
		String value = info.get(name);
		if (value == null) {
			throw StoreFailures.notExecuted(
					"The INFO output of Redis at " + this.transport.address() + " does not contain " + name + ".",
					null);
		}
		return value;
	}

	private static long calls(Map<String, String> info, String command) {
		return Long.parseLong(info.getOrDefault("cmdstat_" + command, "0").replaceFirst("calls=(\\d+).*", "$1"));
	}

	private record Shards(long foundAt, List<String> keys) {
	}

}
