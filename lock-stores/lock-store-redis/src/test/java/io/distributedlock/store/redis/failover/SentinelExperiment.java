package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.store.redis.failover.Contender.Held;
import io.distributedlock.store.redis.failover.Contender.Variant;
import io.distributedlock.store.redis.failover.Workload.Announcement;
import io.distributedlock.store.redis.failover.Workload.Figures;
import io.distributedlock.store.redis.failover.Workload.Running;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Failovers of a primary with two replicas and three Sentinels, which all variants
 * observe at the same time. Two instances of each variant contend for a lock throughout,
 * and a third one connects after each announcement. A further lock is acquired before
 * each failover and released after it.
 */
final class SentinelExperiment implements AutoCloseable {

	private static final int REPLICAS = 2;

	private static final Duration LIMIT = Duration.ofMillis(500);

	/** A hung primary returns 0 to 4 of these steps after the announcement. */
	private static final Duration THAW_STEP = Duration.ofMillis(100);

	private static final Duration OBSERVATION = Duration.ofSeconds(2);

	private final RedisGroup redis = RedisGroup.startWithSentinels(REPLICAS);

	private final RedisClient observer = RedisClient.create();

	private final AtomicReference<Announcement> announcement = new AtomicReference<>();

	private final Map<Variant, Workload> workloads = new EnumMap<>(Variant.class);

	private final Map<Variant, Running> firstInstances = new EnumMap<>(Variant.class);

	private final List<Running> running = new ArrayList<>();

	private volatile RedisServerProcess failing;

	/**
	 * Runs the experiment.
	 * @param untilDemoted whether each round lasts until the Sentinels have made the
	 * former primary a replica, which is required for more than one round
	 */
	static Map<Variant, Figures> run(Fault fault, List<Variant> variants, int rounds, boolean untilDemoted) {
		Map<Variant, Figures> figures = new EnumMap<>(Variant.class);
		try (SentinelExperiment experiment = new SentinelExperiment()) {
			experiment.start(variants);
			for (int round = 0; round < rounds; round++) {
				experiment.failOver(fault, round, untilDemoted);
			}
			experiment.workloads.forEach((variant, workload) -> figures.put(variant, workload.figures()));
		}
		return figures;
	}

	static void verify(Variant variant, Figures figures) {
		assertThat(figures.latestByFormerPrimaryMillis()).as("%s %s", variant, figures)
			.isLessThanOrEqualTo(LIMIT.toMillis());
		assertThat(figures.missedReleases()).as("%s %s", variant, figures).isZero();
		if (variant.waitsForReplicas()) {
			assertThat(List.of(figures.overlaps(), figures.fallenTokens(), figures.losses()))
				.as("%s %s", variant, figures)
				.containsOnly(0);
		}
	}

	private void start(List<Variant> variants) {
		this.redis.sentinels().forEach(this::observe);
		for (Variant variant : variants) {
			this.workloads.put(variant, new Workload(variant.name(), this.announcement::get));
			this.firstInstances.put(variant, join(variant));
			join(variant);
		}
	}

	/**
	 * Records the first {@code +switch-master} that any Sentinel publishes.
	 */
	private void observe(RedisServerProcess sentinel) {
		StatefulRedisPubSubConnection<String, String> events = this.observer
			.connectPubSub(RedisURI.create("127.0.0.1", sentinel.port()));
		events.addListener(new RedisPubSubAdapter<>() {
			@Override
			public void message(String channel, String message) {
				String[] words = message.split(" ");
				if (server(words[2]) == SentinelExperiment.this.failing) {
					SentinelExperiment.this.announcement.compareAndSet(null,
							new Announcement(server(words[4]), System.nanoTime(), false));
				}
			}
		});
		events.sync().subscribe("+switch-master");
	}

	private RedisServerProcess server(String port) {
		return this.redis.servers()
			.stream()
			.filter((server) -> server.port() == Integer.parseInt(port))
			.findFirst()
			.orElseThrow();
	}

	private Running join(Variant variant) {
		Contender instance = await().until(() -> variant.connect(this.redis), (connected) -> true);
		Running started = this.workloads.get(variant).start(instance);
		this.running.add(started);
		return started;
	}

	private void failOver(Fault fault, int round, boolean untilDemoted) {
		await().until(() -> this.redis.isHealthy(this.redis.primaryOfSentinels(), REPLICAS));
		Map<Variant, Held> held = new EnumMap<>(Variant.class);
		this.firstInstances.forEach((variant, first) -> held.put(variant,
				await().until(() -> first.instance().tryAcquire(variant + "-" + round), Optional::isPresent).get()));
		awaitAcquisitions();
		RedisServerProcess former = this.redis.primaryOfSentinels();
		Announcement announced = inject(fault, former, round);
		waitUntil(announced.at(), LIMIT);
		held.forEach((variant, lock) -> this.workloads.get(variant).release(lock));
		List<Running> late = this.workloads.keySet().stream().map(this::join).toList();
		waitUntil(System.nanoTime(), OBSERVATION);
		held.forEach((variant, lock) -> {
			if (lock.isStoredOn().test(announced.primary())) {
				this.workloads.get(variant).missedRelease();
			}
		});
		if (untilDemoted) {
			await().until(() -> former.command("INFO", "replication").contains("role:slave"));
		}
		awaitAcquisitions();
		this.running.removeAll(late);
		late.forEach(Running::close);
	}

	private Announcement inject(Fault fault, RedisServerProcess primary, int round) {
		this.failing = primary;
		this.announcement.set(null);
		if (fault == Fault.PLANNED_FAILOVER) {
			RedisServerProcess leader = this.redis.sentinels().get(round % this.redis.sentinels().size());
			await().until(() -> leader.command("SENTINEL", "FAILOVER", "main").equals("+OK"));
			return awaitValue(this.announcement::get);
		}
		primary.freeze();
		try {
			Announcement announced = awaitValue(this.announcement::get);
			waitUntil(announced.at(), THAW_STEP.multipliedBy(round % 5));
			return announced;
		}
		finally {
			primary.thaw();
		}
	}

	private void awaitAcquisitions() {
		long now = System.nanoTime();
		await().until(() -> this.workloads.values().stream().allMatch((workload) -> workload.hasAcquiredSince(now)));
	}

	private static <T> T awaitValue(Callable<T> value) {
		return await().pollInterval(Duration.ofMillis(10)).until(value, (result) -> result != null);
	}

	static void waitUntil(long start, Duration delay) {
		await().pollInterval(Duration.ofMillis(10)).until(() -> System.nanoTime() - start >= delay.toNanos());
	}

	static ConditionFactory await() {
		return Awaitility.await()
			.atMost(Duration.ofSeconds(90))
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(100))
			.dontCatchUncaughtExceptions()
			.ignoreExceptions();
	}

	@Override
	public void close() {
		try (this.redis; this.observer) {
			this.running.forEach(Running::close);
		}
	}

	enum Fault {

		PLANNED_FAILOVER, HUNG_PRIMARY

	}

}
