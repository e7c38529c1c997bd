package io.distributedlock.engine.gate;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.CoreSeeds;
import io.distributedlock.LockOwner;
import io.distributedlock.engine.settings.HoldTerms;
import io.distributedlock.engine.settings.Profile;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * When waiting seats are asked for.
 */
class AskScheduleTests {

	private static final HoldTerms TERMS = new HoldTerms(10_000_000_000L, true, 0, 3_600_000_000_000L, 0, 0, false,
			false);

	private static final int ALL = Integer.MAX_VALUE;

	private final AskSchedule schedule = new AskSchedule();

	private final Seat first = seat(1_000_000_000);

	private final Seat once = seat(0);

	private final Seat third = seat(1_000_000_000);

	private static Seat seat(long waitTime) {
		return new Seat(Waiter.asynchronous(LockOwner.create("test"), true,
				new Profile(TERMS, waitTime, false, false, 1, false), 0, 1_000_000_000, new CompletableFuture<>()));
	}

	private void allAsked() {
		this.schedule.add(this.first);
		this.schedule.add(this.once);
		this.schedule.add(this.third);
		assertThat(takeAll()).containsExactly(this.once, this.first, this.third);
	}

	private List<Seat> takeAll() {
		List<Seat> taken = this.schedule.takeImpatient();
		taken.addAll(this.schedule.takePatient(ALL));
		return taken;
	}

	@Test
	void firstSeatsAlwaysHaveAPlaceAndReceiveItInOrder() {
		Random random = new Random(CoreSeeds.fixed(1));
		List<Seat> waiting = new ArrayList<>();
		long lastPlaced = -1;
		for (int step = 0; step < 6000; step++) {
			if (waiting.isEmpty() || random.nextInt(10) < ((step < 3000) ? 8 : 2)) {
				waiting.add(seat(1_000_000_000));
				this.schedule.add(waiting.get(waiting.size() - 1));
			}
			else {
				this.schedule.remove(waiting.remove(random.nextInt(waiting.size())));
			}
			for (Seat seat : takeAll()) {
				assertThat(seat.number).isGreaterThan(lastPlaced);
				lastPlaced = seat.number;
			}
			long placed = waiting.stream().takeWhile((seat) -> seat.asked).count();
			assertThat(placed).isBetween((long) Math.min(waiting.size(), AskSchedule.PLACES), 1064L);
		}
	}

	@Test
	void newSeatsAreTakenInTheOrderInWhichTheyCameAndOnlyOnce() {
		allAsked();
		assertThat(takeAll()).isEmpty();
		assertThat(this.schedule.next()).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void whoDoesNotWaitIsTakenApartFromThoseWhoDo() {
		this.schedule.add(this.first);
		this.schedule.add(this.once);
		this.schedule.add(this.third);
		assertThat(this.schedule.takeImpatient()).containsExactly(this.once);
		assertThat(this.schedule.takePatient(ALL)).containsExactly(this.first, this.third);
		assertThat(takeAll()).isEmpty();
	}

	@Test
	void whatComesUpWhileASeatIsAskedForIsDoneAfterTheAnswer() {
		allAsked();
		this.schedule.due(this.first);
		this.schedule.due(this.first);
		assertThat(takeAll()).isEmpty();
		this.schedule.answered(this.first);
		this.schedule.dueAt(this.first, 100);
		assertThat(takeAll()).containsExactly(this.first);
		assertThat(this.schedule.next()).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void restingSeatsWakeWhenTheirMomentHasCome() {
		allAsked();
		this.schedule.answered(this.third);
		this.schedule.dueAt(this.third, 100);
		this.schedule.answered(this.first);
		this.schedule.dueAt(this.first, 100);
		this.schedule.answered(this.once);
		this.schedule.dueAt(this.once, 300);
		this.schedule.dueAt(this.once, 200);
		assertThat(this.schedule.next()).isEqualTo(100);
		this.schedule.wake(99, ALL);
		assertThat(takeAll()).isEmpty();
		this.schedule.wake(100, ALL);
		assertThat(this.schedule.next()).isEqualTo(200);
		assertThat(takeAll()).containsExactly(this.first, this.third);
		this.schedule.wake(1_000, ALL);
		assertThat(takeAll()).containsExactly(this.once);
	}

	@Test
	void aSignalWakesARestingSeat() {
		allAsked();
		this.schedule.answered(this.first);
		this.schedule.dueAt(this.first, 100);
		this.schedule.due(this.first);
		assertThat(takeAll()).containsExactly(this.first);
		assertThat(this.schedule.next()).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void aSeatThatHasGoneIsNotAskedForAnyMore() {
		allAsked();
		this.schedule.due(this.first);
		this.schedule.remove(this.first);
		this.schedule.answered(this.first);
		this.schedule.answered(this.third);
		this.schedule.dueAt(this.third, 100);
		this.schedule.remove(this.third);
		this.schedule.answered(this.once);
		this.schedule.due(this.once);
		this.schedule.remove(this.once);
		this.schedule.wake(1_000, ALL);
		assertThat(takeAll()).isEmpty();
		assertThat(this.schedule.next()).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void aSeatWithANewAttemptIsTheLastOneAndWaitsForTheAnswerToTheOldOne() {
		allAsked();
		this.schedule.add(this.first);
		assertThat(takeAll()).isEmpty();
		this.schedule.answered(this.third);
		this.schedule.due(this.third);
		this.schedule.answered(this.first);
		assertThat(this.schedule.takePatient(ALL)).containsExactly(this.third, this.first);
	}

}
