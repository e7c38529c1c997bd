package io.distributedlock.store.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.NodeText;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.testsupport.KeptKind;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Rules Z23 to Z25: a window ends on time and its record is deleted, without a timer for
 * the key.
 */
@Tag("all")
class KeptKeysTests {

	private static final Duration WINDOW = Duration.ofMillis(1500);

	private static final Duration DAY = Duration.ofHours(24);

	@RegisterExtension
	static final StandaloneServer server = new StandaloneServer();

	private final Cluster cluster = new Cluster(server.connectString());

	private final String namespace = "kept-" + AttemptId.random();

	private final LockKey key = LockKey.of("payment", 1);

	private final ZooKeeperLockStore keeper = store("keeper");

	private final ZooKeeperLockStore other = store("other");

	private final Layout layout = this.other.context().layout();

	private final Session session = this.other.sessions().main().current();

	@AfterEach
	void close() throws Exception {
		this.cluster.close();
	}

	private ZooKeeperLockStore store(String instance) {
		return this.cluster.store(instance, (builder) -> builder.namespace(this.namespace));
	}

	@ParameterizedTest
	@EnumSource(KeptKind.class)
	void windowOfAClosedInstanceEndsNeitherEarlyNorLate(KeptKind kind) {
		LockKey unseen = LockKey.of("payment", 2);
		long start = System.nanoTime();
		kind.keep(this.keeper, this.key, WINDOW).join();
		kind.keep(this.keeper, unseen, WINDOW).join();
		long written = this.session.time().join();
		this.keeper.close();
		await().pollInterval(Duration.ofMillis(20)).until(() -> kind.isGranted(this.other, this.key));
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(WINDOW);
		await().until(() -> this.session.time().join() - written > WINDOW.plusMillis(1100).toMillis());
		assertThat(kind.isGranted(this.other, unseen)).isTrue();
	}

	@ParameterizedTest
	@EnumSource(KeptKind.class)
	void startOfADayLongWindowIsTakenFromItsRecord(KeptKind kind) throws Exception {
		LockKey elapsed = LockKey.of("payment", 2);
		kind.keep(this.keeper, this.key, DAY).join();
		kind.keep(this.keeper, elapsed, DAY).join();
		replaceStart(this.key, "@" + (this.session.time().join() - DAY.minusMinutes(1).toMillis()));
		replaceStart(elapsed, "@" + (this.session.time().join() - DAY.plusSeconds(2).toMillis()));
		assertThat(kind.isGranted(this.other, this.key)).isFalse();
		assertThat(kind.isGranted(this.other, elapsed)).isTrue();
	}

	@Test
	void attemptsThatAreRepeatedAfterAStallKeepTheirKeys() throws InterruptedException {
		KeptKind.EXCLUSIVE.keep(this.keeper, this.key, DAY).join();
		server.process().freeze();
		try {
			// Longer than the two ticks by which the session outlasts the ttl.
			Thread.sleep(2500);
		}
		finally {
			server.process().thaw();
		}
		KeptKind.forEach(0, 20,
				(number) -> KeptKind.values()[number % 2].keep(this.keeper, LockKey.of("stalled", number), DAY));
		for (int number = 0; number < 20; number++) {
			assertThat(KeptKind.values()[number % 2].isGranted(this.other, LockKey.of("stalled", number))).isFalse();
		}
	}

	@Test
	void startOfAWindowSurvivesLaterWritesOfTheRecord() throws Exception {
		for (int i = 0; i < 2; i++) {
			AttemptId attempt = AttemptId.random();
			Cluster.acquireShared(this.keeper, new SharedAcquireCommand(this.key, attempt, new Share.Permits(2),
					Duration.ofSeconds(10), false, Cluster.TIMEOUT));
			KeptKind.PERMIT.release(this.keeper, this.key, attempt, DAY).join();
		}
		assertThat(record(this.key)).containsPattern("(?s)@[1-9]\\d+\\n.*@0\\n");
	}

	@Test
	void sweepDeletesElapsedWindowsOfAllBucketsAndNothingElse() throws Exception {
		KeptKind.forEach(0, 600,
				(number) -> KeptKind.values()[number % 2].keep(this.keeper, LockKey.of("payment", number), DAY));
		// The format of released versions, whose stamps have no start.
		for (String record : List.of("1 COOLING 86400000 released\n", "1 COOLING 1 released\n")) {
			LockKey released = LockKey.of("released", record.length());
			KeptKind.EXCLUSIVE.keep(this.keeper, released, DAY).join();
			write(released, record);
		}
		this.keeper.close();
		for (int number = 100; number < 600; number++) {
			replaceStart(LockKey.of("payment", number), "@1");
		}
		await().atMost(Duration.ofSeconds(30)).until(() -> {
			this.other.leftovers().sweep();
			return this.session.zk().getAllChildrenNumber("/" + this.namespace + "/wait") - buckets() == 101;
		});
		for (int number = 0; number < 100; number++) {
			assertThat(record(LockKey.of("payment", number))).contains("COOLING");
		}
	}

	private int buckets() throws Exception {
		return this.session.zk().exists("/" + this.namespace + "/wait", false).getNumChildren();
	}

	@Test
	void fullBucketRejectsNewKeysAndLosesNothing() throws Exception {
		List<LockKey> keys = IntStream.iterate(0, (number) -> number + 1)
			.mapToObj((number) -> LockKey.of("payment", "x".repeat(480) + number))
			.filter((candidate) -> Layout.bucket(candidate.id()) == 0)
			.limit(3)
			.toList();
		AttemptId holder = AttemptId.random();
		KeptKind.EXCLUSIVE.keep(this.keeper, keys.get(0), DAY).join();
		KeptKind.EXCLUSIVE.acquire(this.keeper, keys.get(1), holder).join();
		// More than 1 MB of names, which the sweep must still be able to list.
		byte[] elapsed = "1 COOLING 1 filler@1\n".getBytes(StandardCharsets.US_ASCII);
		KeptKind.forEach(0, 2200,
				(number) -> this.session.commit(List.of(Op.setData(this.layout.waitBucket(0), Session.NOTHING, -1),
						Op.create(this.layout.wait(filler(490, number)), elapsed, Ids.OPEN_ACL_UNSAFE,
								CreateMode.PERSISTENT))));
		for (KeptKind kind : KeptKind.values()) {
			assertThat(kind.acquire(this.keeper, keys.get(2), AttemptId.random())).failsWithin(Cluster.TIMEOUT)
				.withThrowableThat()
				.withCauseInstanceOf(StoreException.class)
				.withMessageContainingAll("too many keys in their minimum-hold period", "jute.maxbuffer");
		}
		KeptKind.EXCLUSIVE.release(this.keeper, keys.get(1), holder, DAY).join();
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.other, keys.get(0))).isFalse();
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.other, keys.get(1))).isFalse();
		await().atMost(Duration.ofSeconds(30)).until(() -> {
			this.other.leftovers().sweep();
			return this.session.zk().exists(this.layout.waitBucket(0), false).getNumChildren() == 2;
		});
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.keeper, keys.get(2))).isTrue();
	}

	@Test
	void longIdIsAcceptedInABucketWithManyShortOnes() {
		LockKey key = IntStream.iterate(0, (number) -> number + 1)
			.mapToObj((number) -> LockKey.of("payment", "x".repeat(480) + number))
			.filter((candidate) -> Layout.bucket(candidate.id()) == 0)
			.findFirst()
			.orElseThrow();
		AttemptId holder = AttemptId.random();
		KeptKind.EXCLUSIVE.acquire(this.keeper, key, holder).join();
		KeptKind.EXCLUSIVE.release(this.keeper, key, holder, Duration.ZERO).join();
		byte[] kept = "1 COOLING 86400000 filler@0\n".getBytes(StandardCharsets.US_ASCII);
		KeptKind.forEach(0, 2200, (number) -> this.session.commit(List.of(
				Op.setData(this.layout.waitBucket(0), Session.NOTHING, -1),
				Op.create(this.layout.wait(filler(10, number)), kept, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT))));
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.other, key)).isTrue();
	}

	/** Returns a key id of bucket 0. */
	private static String filler(int length, int number) {
		String prefix = "x".repeat(length) + number + "-";
		return IntStream.iterate(0, (suffix) -> suffix + 1)
			.mapToObj((suffix) -> prefix + suffix)
			.filter((id) -> Layout.bucket(id) == 0)
			.findFirst()
			.orElseThrow();
	}

	private void replaceStart(LockKey kept, String start) throws Exception {
		write(kept, record(kept).replace("@0", start));
	}

	private String record(LockKey kept) throws Exception {
		return NodeText.of(this.session.zk().getData(this.layout.wait(kept.id()), false, null));
	}

	private void write(LockKey kept, String record) throws Exception {
		this.session.zk().setData(this.layout.wait(kept.id()), record.getBytes(StandardCharsets.US_ASCII), -1);
	}

}
