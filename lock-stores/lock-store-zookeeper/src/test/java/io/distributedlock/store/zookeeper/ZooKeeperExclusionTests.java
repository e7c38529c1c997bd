package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionFixture;
import io.distributedlock.testsupport.exclusion.Caller;
import io.distributedlock.testsupport.exclusion.Command;
import io.distributedlock.testsupport.exclusion.DelayedWrite;
import io.distributedlock.testsupport.exclusion.EmbeddedZooKeeper;
import io.distributedlock.testsupport.exclusion.ExclusionRules;
import io.distributedlock.testsupport.exclusion.Fields;
import io.distributedlock.testsupport.exclusion.Kind;
import io.distributedlock.testsupport.exclusion.Step;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.server.DataNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The rules of exclusion on ZooKeeper, with those for sessions and for locks that outlast
 * their session.
 */
@Tag("gate")
class ZooKeeperExclusionTests extends ExclusionRules<ZooKeeperLockStore> {

	/** Longer than a pause of the machine, so that no session stalls by itself. */
	private static final Duration TICK = Duration.ofSeconds(5);

	/** Longer than the server's longest session. */
	private static final Duration LASTING = Duration.ofMinutes(100);

	private final EmbeddedZooKeeper server = EmbeddedZooKeeper.get();

	private final String namespace = "locks-" + System.nanoTime();

	private final Layout layout = new Layout(this.namespace);

	@Test
	void formerHolderCannotUseOrEndTheNextLockWithALongTtl() {
		assertFormerHolderIsPowerless(LASTING, (step) -> !step.longer() && step.kind() == Kind.EXCLUSIVE, false);
	}

	@Test
	void formerHolderCannotExtendTheNextLockAfterARead() {
		for (boolean waiterLeaves : List.of(false, true)) {
			Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
			Caller waiter = caller("one", holder.key(), Kind.EXCLUSIVE).queued();
			if (waiterLeaves) {
				assertRejected(waiter, Command.ABANDON);
			}
			Caller rival = caller("two", holder.key(), Kind.EXCLUSIVE);
			assertThat(succeedsAfter(holder, Command.EXTEND, () -> takeOver(rival))).isFalse();
			assertHolds(rival);
		}
	}

	@Test
	void secondWriteOfAForcedReleaseDoesNotEndTheNextLock() {
		assertForcedReleaseLosesTheRace(Kind.EXCLUSIVE, 1);
	}

	@Test
	void longTtlCountsFromTheRequest() {
		// This lock is already in the longest session, but would still end with it.
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).withTtl(Duration.ofSeconds(110)).acquired();
		assertThat(setsDeadline(holder.withTtl(LASTING), Command.RENEW)).isTrue();
		assertHolderSetsDeadlines(LASTING);
		for (Kind kind : Kind.basic()) {
			assertThat(setsDeadline(caller("one", newKey(), kind).withTtl(LASTING), Command.ACQUIRE)).isTrue();
			assertThat(setsDeadline(caller("one", newKey(), kind).acquired().withTtl(LASTING), Command.RENEW)).isTrue();
		}
	}

	@Test
	void sessionIsTooShortWithoutAMarginOfTwoTicks() {
		Session session = session("one");
		Duration longest = session.timeout().minus(TICK.multipliedBy(2));
		assertThat(session.isTooShortFor(longest)).isFalse();
		assertThat(session.isTooShortFor(longest.plusMillis(1))).isTrue();
	}

	@Test
	void stalledSessionConfirmsNoAcquisition() {
		for (Kind kind : Kind.basic()) {
			for (boolean used : List.of(false, true)) {
				Caller caller = caller("one", newKey(used), kind);
				assertFailsIfStalled(caller, Command.ACQUIRE);
			}
		}
	}

	@Test
	void stalledSessionConfirmsNoNewDeadline() {
		for (Step step : Step.prolonging()) {
			if (!step.longer() || step.command() == Command.RENEW) {
				assertFailsIfStalled(step.holder(instance("one"), newKey(), TTL), step.command());
			}
		}
	}

	/** A heartbeat that only counts at the time of the reply proves nothing (Z7). */
	private void assertFailsIfStalled(Caller caller, Command command) {
		awaitCondition(() -> instance("one").session(caller.ttl()) != null);
		Session session = Objects.requireNonNull(instance("one").session(caller.ttl()));
		SessionFixture.stall(session);
		assertThatExceptionOfType(StoreException.class).as("%s of %s", command, caller)
			.isThrownBy(() -> succeedsAfter(caller, command, () -> SessionFixture.recover(session, TICK)))
			.withMessageContaining("has stalled");
	}

	@Test
	void readWithoutASuccessfulWriteProlongsNothing() {
		List<Step> steps = List.of(new Step(Kind.EXCLUSIVE, Command.RENEW, false),
				new Step(Kind.EXCLUSIVE, Command.ACQUIRE, false), new Step(Kind.READ, Command.RENEW, false),
				new Step(Kind.READ, Command.ACQUIRE, false), new Step(Kind.READ, Command.EXTEND, false));
		List<Caller> holders = steps.stream().map((step) -> step.holder(instance("one"), newKey(), TTL)).toList();
		commit(Op.delete(session("one").proof().getPath(), -1));
		for (int i = 0; i < steps.size(); i++) {
			assertThat(isConfirmed(holders.get(i).send(steps.get(i).command()))).as("%s", steps.get(i)).isFalse();
		}
	}

	@Test
	void acquisitionWhoseReplyWasLostFindsItsLock() {
		for (Kind kind : Kind.basic()) {
			for (Duration ttl : List.of(TTL, LASTING)) {
				Caller holder = caller("one", newKey(), kind).withTtl(ttl).acquired();
				long token = holder.firstToken();
				instance("one").context().grants().gone(grant(holder));
				assertThat(holder.acquired().firstToken()).isEqualTo(token);
				assertThat(Fields.read(grant(holder), "quiet", Boolean.class)).isEqualTo(!kind.isShared());
				assertHolds(holder);
			}
			Caller moved = caller("one", newKey(), kind).acquired();
			instance("one").context().grants().gone(grant(moved));
			assertThat(isConfirmed(moved.withTtl(TTL.plusSeconds(30)).send(Command.ACQUIRE)))
				.as("a lock in a session that is too short")
				.isFalse();
		}
	}

	/** No version changes, so only a read can show that the node has another owner. */
	@Test
	void holderWhoseReleaseHadNoReplyDoesNotChangeTheNextLock() {
		for (Command release : List.of(Command.RELEASE, Command.HAND_OVER)) {
			for (Command command : List.of(Command.RELEASE, Command.EXTEND)) {
				Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
				Caller rival = caller("two", holder.key(), Kind.EXCLUSIVE);
				this.server.loseNextReply();
				assertThatExceptionOfType(StoreException.class).isThrownBy(() -> holder.succeeds(release));
				awaitCondition(() -> rival.succeeds(Command.ACQUIRE));
				assertRejected(holder, command);
				assertHolds(rival);
			}
		}
	}

	@Test
	void locksEndWithTheirSession() {
		List<Caller> holders = Kind.basic().stream().map((kind) -> caller("one", newKey(), kind).acquired()).toList();
		Session session = session("one");
		SessionFixture.end(session);
		holders.forEach((holder) -> assertRejected(holder, Command.RENEW));
		this.server.expire(session.zk().getSessionId());
		holders.forEach((holder) -> awaitCondition(() -> isFree(holder.key())));
	}

	@Test
	void lockWithALongTtlOutlastsItsSessionUntilItsTtlHasElapsed() {
		List<Caller> holders = Stream.of(Kind.EXCLUSIVE, Kind.PERMIT)
			.map((kind) -> caller("one", newKey(), kind).withTtl(LASTING).acquired())
			.toList();
		// The margin is a tick and a thousandth of the ttl, which is 11 seconds (Z10).
		Duration elapsed = LASTING.plusSeconds(11);
		for (Caller holder : holders) {
			age(holder, elapsed);
			assertThat(isFree(holder.key())).as("while the session lives").isFalse();
		}
		String proof = grant(holders.get(0)).session().proof().getPath();
		instance("one").close();
		awaitCondition(() -> this.server.node(proof) == null);
		for (Caller holder : holders) {
			age(holder, elapsed.minusSeconds(4));
			assertThat(isFree(holder.key())).isFalse();
			age(holder, elapsed);
			assertThat(isFree(holder.key())).isTrue();
		}
	}

	/** A persistent node with the record of an ephemeral one would never expire. */
	@Test
	void nodeIsRecreatedOnlyIfItsKindChanges() {
		for (Duration ttl : List.of(TTL, LASTING)) {
			Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).withTtl(ttl).acquired();
			String id = holder.key().id();
			Session session = grant(holder).session();
			HeldRecord held = Objects.requireNonNull(Cluster.answer(session.load(id)).held());
			List<Op> operations = instance("one").context().holders().replace(id, session, held, Session.NOTHING, TTL);
			assertThat(operations).extracting(Op::getType)
				.isEqualTo(held.isLasting() ? List.of(OpCode.delete, OpCode.create) : List.of(OpCode.setData));
		}
	}

	/** The holder's node went with the former session, and now belongs to a rival. */
	@Test
	void delayedMoveFromAnExpiredSessionDoesNotReplaceTheNextHolder() {
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
		Session former = session("one");
		Caller rival = caller("two", holder.key(), Kind.EXCLUSIVE);
		assertThat(succeedsAfter(holder.withTtl(TTL.plusSeconds(30)), Command.RENEW, () -> {
			this.server.expire(former.zk().getSessionId());
			awaitCondition(() -> rival.succeeds(Command.ACQUIRE));
		})).isFalse();
		assertHolds(rival);
	}

	@Override
	protected ZooKeeperLockStore connect(String instance) {
		return ZooKeeperLockStore.builder(this.server.connectString())
			.namespace(this.namespace)
			.instanceId(instance)
			.tickTime(TICK)
			.ttl(TTL)
			.reservation(TTL)
			.queueEntryTtl(TTL)
			.commandTimeout(Caller.TIMEOUT)
			.build();
	}

	@Override
	protected void intercept(DelayedWrite write) {
		this.server.intercept(write);
	}

	/** Changes the wait record or its bucket, as a forced release does (Z4). */
	@Override
	protected void removeSilently(LockKey key) {
		String wait = this.layout.wait(key.id());
		commit((this.server.node(wait) != null) ? Op.delete(wait, -1)
				: Op.setData(this.layout.waitBucket(Layout.bucket(key.id())), Session.NOTHING, -1));
		if (this.server.node(this.layout.held(key.id())) != null) {
			commit(Op.delete(this.layout.held(key.id()), -1));
		}
	}

	@Override
	protected long lastRequestAt(Command command) {
		return this.server.lastWriteAt();
	}

	@Override
	protected long deadline(Caller holder) {
		return grant(holder).deadline();
	}

	@Override
	protected Duration retention(Caller holder) {
		KeyView view = Cluster.answer(session("two").load(holder.key().id()));
		HeldRecord record = Objects
			.requireNonNull(holder.kind().isShared() ? view.waitingOrEmpty().heldShare(holder.attempt()) : view.held());
		if (record.isLasting()) {
			return record.ttl();
		}
		String path = holder.kind().isShared() ? this.layout.proof(record.session())
				: this.layout.held(holder.key().id());
		return this.server.sessionTimeout(node(path).stat.getEphemeralOwner()).minus(TICK.multipliedBy(2));
	}

	/** Sets how long ago a lock was written, by the server's clock. */
	private void age(Caller holder, Duration age) {
		String id = holder.key().id();
		String path = holder.kind().isShared() ? this.layout.wait(id) : this.layout.held(id);
		node(path).stat.setMtime(System.currentTimeMillis() - age.toMillis());
	}

	private DataNode node(String path) {
		return Objects.requireNonNull(this.server.node(path), path);
	}

	private Grant grant(Caller holder) {
		LocalKey local = ((ZooKeeperLockStore) holder.store()).context().local(holder.key().id());
		return Objects.requireNonNull(Objects.requireNonNull(local).grant(holder.attempt()));
	}

	private Session session(String instance) {
		return Objects.requireNonNull(instance(instance).session(TTL));
	}

	private void commit(Op operation) {
		assertThat(Cluster.answer(session("two").commit(List.of(operation))).succeeded()).isTrue();
	}

}
