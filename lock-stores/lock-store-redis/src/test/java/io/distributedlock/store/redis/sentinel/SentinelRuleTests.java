package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

import io.distributedlock.store.redis.sentinel.ServerStatus.Role;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisNode;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule R16 with two to five Sentinels that join, stop, restart and disagree, and with
 * servers that stop or become replicas. Each instance receives the replies in its own
 * order. The port identifies a server, and the host is one of its two names.
 */
class SentinelRuleTests {

	private static final int EPISODES = 200;

	private static final int EVENTS = 20;

	private static final int SERVERS = 3;

	private static final int MOST_INSTANCES = 5;

	/** Two steps exceed the settling time of a Sentinel, or the failure period. */
	private static final Duration STEP = Duration.ofSeconds(3);

	private int blockedStarts;

	private int movesFromFailedServers;

	@Test
	void instancesThatReceiveTheSameRepliesNeverUseDifferentWorkingPrimaries() {
		long first = Seeds.fixed(0);
		for (long seed = first; seed < first + EPISODES; seed++) {
			new Episode(seed).run();
		}
		assertThat(this.blockedStarts).isPositive();
		assertThat(this.movesFromFailedServers).isPositive();
	}

	private final class Episode {

		private final long seed;

		private final Random random;

		/** The report of each Sentinel, or null while it is stopped. */
		private final SentinelReport[] reports;

		private final Role[] roles = new Role[SERVERS];

		private final List<PrimaryTracker> instances = new ArrayList<>();

		private long now;

		Episode(long seed) {
			this.seed = seed;
			this.random = new Random(seed * 0x9E3779B97F4A7C15L);
			this.reports = new SentinelReport[2 + this.random.nextInt(4)];
			Arrays.setAll(this.reports, (sentinel) -> this.random.nextBoolean() ? anyReport() : null);
			Arrays.fill(this.roles, Role.PRIMARY);
		}

		void run() {
			startInstance();
			startInstance();
			for (int event = 0; event < EVENTS; event++) {
				changeSomething();
				this.instances.forEach(this::poll);
				assertAgreement(this.instances.subList(0, 2));
				settle();
				assertAgreement(this.instances);
				assertProgress();
				if (this.instances.size() < MOST_INSTANCES && this.random.nextInt(3) == 0 && areServersInUseNamed()) {
					startInstance();
					assertAgreement(this.instances);
				}
			}
		}

		private SentinelReport anyReport() {
			RedisNode server = new RedisNode((this.random.nextInt(5) == 0) ? "alias" : "host",
					this.random.nextInt(SERVERS));
			return new SentinelReport(server, Math.max(0, this.random.nextInt(6) - 3), false, 0, true);
		}

		private void changeSomething() {
			int sentinel = this.random.nextInt(this.reports.length);
			switch (this.random.nextInt(5)) {
				case 0 -> this.reports[sentinel] = null;
				case 1 -> this.reports[sentinel] = this.reports[this.random.nextInt(this.reports.length)];
				case 2 -> this.roles[this.random.nextInt(SERVERS)] = this.random.nextBoolean() ? Role.PRIMARY
						: Role.values()[this.random.nextInt(3)];
				default -> this.reports[sentinel] = anyReport();
			}
		}

		private void startInstance() {
			PrimaryTracker instance = new PrimaryTracker();
			instance.connect(this.reports.length, this.now);
			poll(instance);
			instance.beginSelection(this.now);
			this.instances.add(instance);
			if (instance.current().primary() == null && instance.disagreement() != null) {
				SentinelRuleTests.this.blockedStarts++;
			}
		}

		private void settle() {
			for (int step = 0; step < 4; step++) {
				this.now += STEP.toNanos();
				this.instances.forEach(this::poll);
				assertAgreement(this.instances.subList(0, 2));
			}
		}

		private void poll(PrimaryTracker instance) {
			RedisNode before = instance.current().primary();
			for (int sentinel : shuffled(IntStream.range(0, this.reports.length).boxed().toList())) {
				instance.update("sentinel-" + sentinel, this.reports[sentinel], this.now);
			}
			List<RedisNode> disputed = new ArrayList<>(instance.dispute().servers());
			disputed.sort((one, other) -> one.asString().compareTo(other.asString()));
			for (RedisNode server : shuffled(disputed)) {
				Role role = this.roles[server.getPort()];
				instance.observe(server, (role == Role.UNREACHABLE) ? ServerStatus.UNREACHABLE
						: new ServerStatus(role, "id-" + server.getPort()), this.now);
			}
			RedisNode after = instance.current().primary();
			if (before != null && !before.getPort().equals(after.getPort())) {
				assertJustified(before, after);
			}
		}

		private <T> List<T> shuffled(List<T> elements) {
			List<T> copy = new ArrayList<>(elements);
			Collections.shuffle(copy, this.random);
			return copy;
		}

		private List<SentinelReport> responding() {
			return Arrays.stream(this.reports).filter(Objects::nonNull).toList();
		}

		private List<SentinelReport> naming(int server) {
			return responding().stream().filter((report) -> report.primary().getPort() == server).toList();
		}

		private long epoch(int server) {
			return naming(server).stream().mapToLong(SentinelReport::epoch).max().orElse(0);
		}

		private Set<Integer> serversInUse(List<PrimaryTracker> users) {
			Set<Integer> servers = new HashSet<>();
			users.stream()
				.map((instance) -> instance.current().primary())
				.filter(Objects::nonNull)
				.forEach((primary) -> servers.add(primary.getPort()));
			return servers;
		}

		/** An instance cannot know of a server that only silent Sentinels have named. */
		private boolean areServersInUseNamed() {
			return this.instances.stream()
				.map((instance) -> instance.current().primary())
				.allMatch((primary) -> primary == null
						|| responding().stream().anyMatch((report) -> report.primary().equals(primary)));
		}

		private void assertAgreement(List<PrimaryTracker> users) {
			Set<Integer> working = serversInUse(users);
			working.removeIf((server) -> this.roles[server] != Role.PRIMARY);
			assertThat(working).as(this::describe).hasSizeLessThan(2);
		}

		private void assertJustified(RedisNode left, RedisNode entered) {
			if (this.roles[left.getPort()] != Role.PRIMARY) {
				SentinelRuleTests.this.movesFromFailedServers++;
				return;
			}
			boolean higherEpoch = epoch(entered.getPort()) > epoch(left.getPort());
			boolean majority = naming(entered.getPort()).size() > this.reports.length / 2;
			boolean abandoned = responding().size() == this.reports.length && naming(left.getPort()).isEmpty();
			assertThat(higherEpoch || majority || abandoned).as(this::describe).isTrue();
		}

		/** If the responding Sentinels agree, no instance stays on a failed server. */
		private void assertProgress() {
			List<RedisNode> named = responding().stream().map(SentinelReport::primary).distinct().toList();
			if (named.size() == 1 && this.roles[named.get(0).getPort()] == Role.PRIMARY) {
				assertThat(serversInUse(this.instances)).as(this::describe)
					.allMatch((server) -> this.roles[server] == Role.PRIMARY);
				if (responding().size() > this.reports.length / 2) {
					assertThat(this.instances).as(this::describe)
						.allMatch((instance) -> named.get(0).equals(instance.current().primary()));
				}
			}
		}

		private String describe() {
			return "seed " + this.seed + ": " + Arrays.toString(this.reports) + ", " + Arrays.toString(this.roles)
					+ ", " + this.instances.stream().map((instance) -> instance.current().primary()).toList();
		}

	}

}
