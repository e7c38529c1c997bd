package io.distributedlock.store.etcd.attempts;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Whether things end in time.
 */
@Tag("gate")
class TimerWheelTests {

	@Test
	void theWheelEndsThingsInTimeHoweverOftenTheyAreMoved() {
		Random random = new Random(Seeds.fixed(7));
		long now = random.nextLong() / 2;
		TimerWheel wheel = new TimerWheel(now);
		List<Item> items = new ArrayList<>();
		for (int i = 0; i < 500; i++) {
			Item item = new Item();
			item.end = now + random.nextLong(30_000_000_000L);
			wheel.watch(item);
			items.add(item);
		}
		long last = now;
		while (items.stream().anyMatch((item) -> item.endedAt == 0)) {
			now += random.nextLong(100_000_000);
			Item moved = items.get(random.nextInt(items.size()));
			if (moved.endedAt == 0 && now - last < 20_000_000_000L) {
				moved.end = Math.max(moved.end, now) + random.nextLong(1_000_000_000);
			}
			long moment = now;
			for (TimerWheel.Entry entry : wheel.turn(now)) {
				Item item = (Item) entry;
				assertThat(item.endedAt).as("ended once").isZero();
				assertThat(moment - item.end).isBetween(0L, 100_000_000 + 2 * TimerWheel.TICK);
				item.endedAt = moment;
			}
		}
		assertThat(wheel.turn(now + 60_000_000_000L)).isEmpty();
	}

	@Test
	void theWheelForgetsWhatItIsToldToForget() {
		TimerWheel wheel = new TimerWheel(0);
		Item item = new Item();
		item.end = TimerWheel.TICK * 3;
		wheel.watch(item);
		wheel.forget(item);
		assertThat(wheel.turn(TimerWheel.TICK * 10)).isEmpty();
	}

	/**
	 * Something with an end.
	 */
	private static final class Item extends TimerWheel.Entry {

		private long end;

		private long endedAt;

		@Override
		public long endsAt() {
			return this.end;
		}

		@Override
		public void ended() {
			throw new AssertionError("Only the turn is tested");
		}

		@Override
		public void again() {
			throw new AssertionError("Only the turn is tested");
		}

	}

}
