package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.operation.AcquireOperation;
import io.distributedlock.store.redis.operation.DowngradeOperation;
import io.distributedlock.store.redis.operation.ExtendOperation;
import io.distributedlock.store.redis.operation.RecoveryOperations;
import io.distributedlock.store.redis.operation.ReleaseOperation;
import io.distributedlock.store.redis.operation.RenewOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How acquisitions, renewals and releases maintain the held records, and restore a record
 * that the server lacks.
 */
class RecordLifecycleTests extends KeeperFixture {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private static final String LEASE = "LEASE " + KEY.id();

	private static final String RENEW = "RENEW " + KEY.id();

	private static final String RECOVER = "RECOVER " + KEY.id();

	private final long deadline = System.nanoTime() + TIMEOUT.toNanos();

	private HeldRecord record;

	@BeforeEach
	void holdLock() {
		meet("a");
		this.record = hold(KEY.id());
	}

	private <T extends Operation<?>> T submit(T operation) {
		this.dispatcher.submit(operation);
		return operation;
	}

	private AttemptId acquire(StoreContext store) {
		AttemptId attempt = AttemptId.random();
		submit(new AcquireOperation(store, new AcquireCommand(KEY, attempt, TTL, 10, false, TIMEOUT), false,
				this.deadline));
		reply(LEASE, "G");
		serve();
		return attempt;
	}

	private RenewOperation renew() {
		return submit(new RenewOperation(this.context,
				new RenewCommand(KEY, this.record.attempt, TTL.multipliedBy(2), TIMEOUT), false, this.deadline));
	}

	private ReleaseOperation release(Duration keepFor) {
		return submit(new ReleaseOperation(this.context, new ReleaseCommand(KEY, this.record.attempt, keepFor, TIMEOUT),
				this.deadline));
	}

	private List<HeldRecord> recentReleases() {
		return this.records.recentReleases(System.nanoTime());
	}

	@Test
	void grantIsRememberedWithItsTokensAndItsPrimary() {
		HeldRecord granted = this.records.get(acquire(this.context));
		assertThat(granted.firstToken).isEqualTo(TIME);
		assertThat(granted.lastToken).isEqualTo(TIME + 9);
		assertThat(granted.primary).isEqualTo("a");
	}

	@Test
	void storeWithoutAKeeperRemembersNothing() {
		StoreContext store = context(false);
		acquire(store);
		assertThat(store.records().all()).isEmpty();
	}

	@Test
	void renewalProlongsTheRecord() {
		renew();
		assertThat(serve()).containsExactly(RENEW);
		assertThat(this.record.remaining(System.nanoTime())).isGreaterThan(TTL.toNanos());
	}

	@Test
	void extensionRaisesTheLastToken() {
		submit(new ExtendOperation(this.context, new ExtendCommand(KEY, this.record.attempt, TTL, 5, TIMEOUT),
				this.deadline));
		reply("EXTEND " + KEY.id(), "X20,5");
		serve();
		assertThat(this.record.lastToken).isEqualTo(24);
	}

	@Test
	void downgradeMarksTheRecordBeforeItIsSent() {
		new DowngradeOperation(this.context,
				new DowngradeCommand(KEY, this.record.attempt, AttemptId.random(), TTL, TIMEOUT), this.deadline);
		assertThat(this.record.downgrading).isTrue();
	}

	@Test
	void renewalRestoresAMissingRecordAndIsRepeated() {
		meet("b");
		reply(RENEW, "N");
		RenewOperation renewal = renew();
		assertThat(serve()).containsExactly(RENEW, RECOVER, RENEW);
		assertThat(renewal).isCompletedWithValue(RenewReply.RENEWED);
		assertThat(this.record.primary).isEqualTo("b");
	}

	@Test
	void recordIsRestoredOnlyOncePerOperation() {
		reply(RENEW, "N", "N");
		assertLostAfter(RENEW, RECOVER, RENEW);
	}

	@Test
	void rejectedRestorationLosesTheLock() {
		reply(RENEW, "N");
		reply(RECOVER, "M");
		assertLostAfter(RENEW, RECOVER);
	}

	@Test
	void recordIsNotRestoredAfterItsDeadline() {
		this.record = hold(KEY.id(), HeldRecord.EXCLUSIVE, System.nanoTime() - TTL.toNanos(), TTL);
		reply(RENEW, "N");
		assertLostAfter(RENEW);
	}

	@Test
	void recordIsNotRestoredIfItsPrimaryIsUnknown() {
		this.record.primary = null;
		reply(RENEW, "N");
		assertLostAfter(RENEW);
	}

	@Test
	void revokedRecordIsNotRestored() {
		this.records.remove(this.record);
		reply(RENEW, "N");
		assertLostAfter(RENEW);
	}

	private void assertLostAfter(String... operations) {
		RenewOperation renewal = renew();
		assertThat(serve()).containsExactly(operations);
		assertThat(renewal).isCompletedWithValue(RenewReply.NOT_OWNER);
		assertThat(this.records.contains(this.record)).isFalse();
	}

	@Test
	void failedRestorationFailsTheRenewalAndKeepsTheRecord() {
		reply(RENEW, "N");
		reply(RECOVER, ERROR);
		RenewOperation renewal = renew();
		assertThat(serve()).containsExactly(RENEW, RECOVER);
		assertThat(renewal).isCompletedExceptionally();
		assertThat(this.records.contains(this.record)).isTrue();
	}

	@Test
	void restorationThatTheServerFindsTooLateIsSentAgain() {
		reply(RENEW, "N");
		reply(RECOVER, "L");
		renew();
		assertThat(serve()).containsExactly(RENEW, RECOVER, RECOVER, RENEW);
	}

	@Test
	void restorationWithAnEarlierDeadlineDoesNotShortenThatOfAnother() {
		new RecoveryOperations(this.context).recover(this.record, this.deadline);
		new RecoveryOperations(this.context).recover(this.record, this.deadline - 1);
		assertThat(this.record.restorableUntil).isEqualTo(this.deadline);
	}

	@Test
	void releaseRemovesTheRecordBeforeItIsSent() {
		release(Duration.ZERO);
		assertThat(this.records.all()).isEmpty();
		serve();
		assertThat(recentReleases()).containsExactly(this.record);
	}

	@Test
	void failedReleaseIsRememberedForANewPrimary() {
		reply(LEASE, ERROR);
		release(Duration.ZERO);
		serve();
		assertThat(recentReleases()).containsExactly(this.record);
	}

	@Test
	void releaseRestoresAMissingRecordSoThatItsHolderSeesNoLoss() {
		reply(LEASE, "N");
		ReleaseOperation release = release(Duration.ZERO);
		assertThat(serve()).containsExactly(LEASE, RECOVER, LEASE);
		assertThat(release).isCompletedWithValue(new ReleaseReply.Released(false));
		assertThat(this.records.takeReleasesToRepeat(this.deadline)).containsExactly(this.record);
	}

	@Test
	void keptKeyIsHeldUntilTheServerConfirmsItAndIsNeverReleasedAgain() {
		reply(LEASE, ERROR);
		release(TTL);
		serve();
		assertThat(this.records.contains(this.record)).isTrue();
		release(TTL);
		serve();
		assertThat(this.records.all()).isEmpty();
		assertThat(recentReleases()).isEmpty();
	}

}
