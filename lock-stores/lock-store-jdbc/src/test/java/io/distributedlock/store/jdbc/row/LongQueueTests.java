package io.distributedlock.store.jdbc.row;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.Share;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/** Tests the ttl of queue entries in virtual time (rule D42). */
class LongQueueTests {

	private static final Duration TTL = Duration.ofDays(1);

	private static final long ENTRY_TTL = TimeUnit.MICROSECONDS.convert(SimulatedTable.ENTRY_TTL);

	private static final long STEP = ENTRY_TTL / 12;

	private final SimulatedTable table = new SimulatedTable();

	@BeforeEach
	void hold() {
		request("holder");
	}

	@ParameterizedTest
	@CsvSource({ "0, 0", "3, 0", "4, 1", "30, 27", "200, 27" })
	void entryLivesLongerForEachEntryAheadUpToALimit(int ahead, int steps) {
		enqueue(ahead);
		request("last");
		request("later");
		assertThat(lifeOf("last")).isEqualTo(ENTRY_TTL + steps * STEP);
		assertThat(extraTtl("last")).isEqualTo(steps * STEP);
	}

	@Test
	void entryThatHasMovedUpKeepsItsTimeWithoutAWrite() {
		enqueue(30);
		request("last");
		this.table.entries.removeIf((entry) -> !entry.instance().equals("last"));
		int writes = this.table.writes;
		request("last");
		assertThat(lifeOf("last")).isEqualTo(ENTRY_TTL + 27 * STEP);
		assertThat(extraTtl("last")).isZero();
		assertThat(this.table.writes).isEqualTo(writes);
	}

	@Test
	void entryOfAPermitHasTheUsualTtl() {
		enqueue(30);
		this.table.run("permit", (row) -> new SharedCommands(row).acquire("permit", new Share.Permits(2), TTL, true));
		assertThat(lifeOf("permit")).isEqualTo(ENTRY_TTL);
	}

	@Test
	void twoHundredWaitingInstancesSendAQuarterOfTheUsualRechecks() {
		enqueue(200);
		long interval = ENTRY_TTL / 3;
		double rechecksPerInterval = IntStream.range(0, 200)
			.mapToDouble((i) -> (double) interval / (interval + extraTtl("instance-" + i)))
			.sum();
		assertThat(rechecksPerInterval).isLessThan(200 / 4.0);
	}

	@Test
	void entriesOfCrashedInstancesExpireWithinThreeAndAQuarterTtls() {
		enqueue(200);
		this.table.advance(SimulatedTable.ENTRY_TTL.multipliedBy(13).dividedBy(4));
		request("survivor");
		assertThat(lifeOf("survivor")).isEqualTo(ENTRY_TTL);
		release();
		assertThat(request("survivor")).isInstanceOf(AcquireReply.Granted.class);
	}

	@Test
	void crashedInstancesDelayADistantOneByOneReservation() {
		enqueue(200);
		release();
		assertThat(request("survivor")).isInstanceOfSatisfying(AcquireReply.Refused.class,
				(refused) -> assertThat(refused.freeIn()).isEqualTo(SimulatedTable.RESERVATION));
		this.table.advance(SimulatedTable.RESERVATION);
		assertThat(request("survivor")).isInstanceOf(AcquireReply.Granted.class);
	}

	@Test
	void releaseThatKeepsTheKeySignalsOnlyTheFirstLiveWaiter() {
		request("crashed");
		this.table.advance(SimulatedTable.ENTRY_TTL.dividedBy(2));
		enqueue(2);
		this.table.advance(SimulatedTable.ENTRY_TTL.dividedBy(2));
		this.table.signals.clear();
		this.table.run("holder", (row) -> new ExclusiveCommands(row).release("holder", TTL));
		assertThat(this.table.signals).extracting(Signal::kind, Signal::instance)
			.containsExactly(tuple(Signal.RESERVED, "instance-0"));
	}

	private void enqueue(int instances) {
		IntStream.range(0, instances).forEach((i) -> request("instance-" + i));
	}

	private AcquireReply request(String instance) {
		return this.table.run(instance, (row) -> new ExclusiveCommands(row).acquire(instance, TTL, 1, true));
	}

	private void release() {
		this.table.run("holder", (row) -> new ExclusiveCommands(row).release("holder", Duration.ZERO));
	}

	private long extraTtl(String instance) {
		return this.table.run(instance, LockRow::extraEntryTtl);
	}

	private long lifeOf(String instance) {
		Claim entry = this.table.entries.stream()
			.filter((each) -> each.instance().equals(instance))
			.findFirst()
			.orElseThrow();
		return entry.expiresAt() - this.table.now;
	}

}
