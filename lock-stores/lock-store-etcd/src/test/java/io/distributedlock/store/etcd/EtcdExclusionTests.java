package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.ClientFixture;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.commands.Context;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.test.contract.Commands;
import io.distributedlock.testsupport.exclusion.Caller;
import io.distributedlock.testsupport.exclusion.Command;
import io.distributedlock.testsupport.exclusion.DelayedWrite;
import io.distributedlock.testsupport.exclusion.ExclusionRules;
import io.distributedlock.testsupport.exclusion.Fields;
import io.distributedlock.testsupport.exclusion.Kind;
import io.distributedlock.testsupport.exclusion.SharedEtcd;
import io.distributedlock.testsupport.exclusion.Step;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The rules of exclusion on etcd, with those for etcd leases and revisions.
 */
@Tag("gate")
class EtcdExclusionTests extends ExclusionRules<EtcdLockStore> {

	private static final RequestObserver requests = new RequestObserver();

	private final String prefix = "/locks-" + System.nanoTime() + "/";

	private final KeyLayout layout = new KeyLayout(this.prefix);

	private final Client client = SharedClient.INSTANCE;

	@BeforeAll
	static void requireEtcd() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
	}

	@AfterEach
	void restoreRevisions() {
		requests.lowersRevisions = false;
	}

	@Test
	void lifetimeOfAnEtcdLeaseCountsFromItsRequest() {
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
		assertLifetimeCountsFromTheRequest(holder);
		ClientFixture.leaveTime(session(holder), Duration.ZERO);
		assertHolds(holder);
		assertLifetimeCountsFromTheRequest(holder);
	}

	private void assertLifetimeCountsFromTheRequest(Caller holder) {
		long start = session(holder).aliveUntil() - grantedTtl(session(holder).lease()).toNanos();
		assertThat(requests.lastLeaseRequestAt - start).isBetween(0L, TTL.toNanos() / 2);
	}

	@Test
	void noDeadlineIsConfirmedBeforeTheEtcdLeaseIsKnownToOutliveIt() {
		for (Step step : Step.prolonging()) {
			if (!step.longer()) {
				Caller holder = step.holder(instance("one"), newKey(), TTL);
				ClientFixture.leaveTime(session(holder), TTL.minusSeconds(1));
				long start = System.nanoTime();
				assertSucceeds(holder, step.command());
				assertThat(session(holder).aliveUntil() - start).as("%s", step).isGreaterThan(TTL.toNanos());
			}
		}
	}

	@Test
	void renewalWithTheSameTtlWritesNothingAndKeepsTheToken() {
		for (Kind kind : Kind.basic()) {
			Caller holder = caller("one", newKey(), kind).acquired();
			long token = holder.firstToken();
			for (Command command : List.of(Command.RENEW, Command.ACQUIRE)) {
				assertSucceeds(holder, command);
				assertThat(requests.hasWritten).as("%s of %s", command, holder).isFalse();
				assertThat(holder.firstToken()).isEqualTo(token);
			}
		}
	}

	/** Renewals write nothing, so an unchanged record says nothing about its holders. */
	@Test
	void recordThatIsUnchangedForItsWholeTimeStillExcludesOthers() {
		Duration time = Duration.ofMillis(1);
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.READ)) {
			Caller holder = caller("one", newKey(), kind).acquired();
			rewrite(holder, kind.isShared() ? LockRecord.shared("one", time)
					: LockRecord.held(holder.attempt(), "one", time, 1), session(holder));
			assertThat(isFree(holder.key())).isFalse();
			Commands.sleep(time);
			assertThat(isFree(holder.key())).isFalse();
		}
	}

	/** A write without a reply can leave the record on another etcd lease. */
	@Test
	void renewalMovesARecordToTheEtcdLeaseThatItKeepsAlive() {
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
		Caller other = caller("one", newKey(), Kind.EXCLUSIVE).withTtl(TTL.dividedBy(4)).acquired();
		rewrite(holder, LockRecord.held(holder.attempt(), "one", TTL, 1), session(other));
		assertThat(setsDeadline(holder, Command.RENEW)).isTrue();
	}

	@Test
	void shareThatIsOlderThanItsRecordIsNotRenewed() {
		Caller reader = caller("one", newKey(), Kind.READ).acquired();
		removeSilently(reader.key());
		rewrite(reader, LockRecord.shared("one", TTL), session(reader));
		assertRejected(reader, Command.RENEW);
	}

	@Test
	void recordOfSharesOutlivesAKeptPermit() {
		Caller holder = caller("one", newKey(), Kind.ONE_OF_TWO).acquired();
		Caller kept = caller("two", holder.key(), Kind.ONE_OF_TWO).acquired().withTtl(TTL.multipliedBy(2));
		assertSucceeds(kept, Command.KEEP);
		assertThat(grantedTtl(leaseOf(this.layout.record(holder.key().id())))).isGreaterThanOrEqualTo(kept.ttl());
	}

	@Test
	void releaseOfAShareLeavesTheRecordOnItsEtcdLease() {
		Caller first = caller("one", newKey(), Kind.READ).acquired();
		Caller second = caller("two", first.key(), Kind.READ).acquired();
		first.released();
		assertThat(leaseOf(this.layout.record(first.key().id()))).isEqualTo(session(second).lease());
	}

	@Test
	void recordOfSharesLivesAsLongAsTheLongestShare() {
		Caller longest = caller("one", newKey(), Kind.READ).acquired();
		Caller shorter = caller("two", longest.key(), Kind.READ).withTtl(TTL.dividedBy(4)).acquired();
		assertThat(retention(longest)).isGreaterThanOrEqualTo(TTL);
		assertHolds(shorter);
		shorter.released();
		assertThat(retention(longest)).isGreaterThanOrEqualTo(TTL);
	}

	@Test
	void renewedShareNoLongerDependsOnTheInstanceThatWroteTheRecord() {
		for (Command command : List.of(Command.RENEW, Command.EXTEND, Command.ACQUIRE)) {
			Caller reader = caller("one", newKey(), Kind.READ).acquired();
			caller("two", reader.key(), Kind.READ).acquired().released();
			assertSucceeds(reader, command);
			assertThat(leaseOf(this.layout.record(reader.key().id()))).isEqualTo(session(reader).lease());
		}
	}

	@Test
	void closedStoreKeepsTheEtcdLeaseOfARecordThatOthersShare() {
		Caller reader = caller("one", newKey(), Kind.READ).acquired();
		caller("three", reader.key(), Kind.READ).acquired().released();
		instance("three").close();
		// The store revokes its etcd leases in the background.
		Commands.sleep(Duration.ofMillis(30));
		assertThat(isFree(reader.key())).isFalse();
	}

	@Test
	void decreasedRevisionGrantsNothing() {
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).acquired();
		requests.lowersRevisions = true;
		for (CompletableFuture<Boolean> reply : List.of(holder.send(Command.RENEW),
				caller("one", newKey(), Kind.EXCLUSIVE).send(Command.ACQUIRE))) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(reply))
				.withMessageContaining("has decreased");
		}
	}

	@Override
	protected EtcdLockStore connect(String instance) {
		return EtcdLockStore.builder(this.client)
			.prefix(this.prefix)
			.instanceId(instance)
			.reservation(TTL)
			.queueEntryTtl(TTL)
			.commandTimeout(Caller.TIMEOUT)
			.build();
	}

	@Override
	protected void intercept(DelayedWrite write) {
		requests.write = write;
	}

	@Override
	protected void removeSilently(LockKey key) {
		StoreFixture.get(this.client.getKVClient().delete(this.layout.record(key.id())));
	}

	/**
	 * A command other than a renewal that has nothing to write checks the etcd lease
	 * after its read, so its ttl may begin then.
	 */
	@Override
	protected long lastRequestAt(Command command) {
		return (requests.hasWritten || command == Command.RENEW) ? requests.lastTransactionAt : System.nanoTime();
	}

	@Override
	protected long deadline(Caller holder) {
		return tracked(holder).endsAt();
	}

	@Override
	protected Duration retention(Caller holder) {
		String id = holder.key().id();
		Duration record = grantedTtl(leaseOf(this.layout.record(id)));
		if (!holder.kind().isShared()) {
			return record;
		}
		Duration share = grantedTtl(leaseOf(this.layout.share(id, holder.attempt())));
		return (share.compareTo(record) < 0) ? share : record;
	}

	private void rewrite(Caller holder, LockRecord record, Session session) {
		PutOption lease = PutOption.builder().withLeaseId(session.lease()).build();
		StoreFixture.get(this.client.getKVClient().put(this.layout.record(holder.key().id()), record.encode(), lease));
	}

	private long leaseOf(ByteSequence key) {
		return StoreFixture.get(this.client.getKVClient().get(key)).getKvs().get(0).getLease();
	}

	private Duration grantedTtl(long lease) {
		return Duration.ofSeconds(
				StoreFixture.get(this.client.getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT)).getGrantedTTL());
	}

	private static Session session(Caller holder) {
		return Objects.requireNonNull(tracked(holder).session());
	}

	private static TrackedAttempt tracked(Caller holder) {
		Context context = Fields.read(holder.store(), "context", Context.class);
		return Objects.requireNonNull(context.attempts().find(holder.attempt()));
	}

	/** Stays open like its server, because the mutation tests cannot wait for either. */
	private static final class SharedClient {

		static final Client INSTANCE = EtcdLockStore.clientBuilder()
			.endpoints(SharedEtcd.endpoint())
			.interceptor(requests)
			.build();

		static {
			// The first call of a client can take longer than a command's timeout.
			StoreFixture.get(INSTANCE.getKVClient().get(KeyLayout.bytes("connect")));
		}

	}

}
