package io.distributedlock.engine.store;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;

import io.distributedlock.engine.store.CommandBudget.Deferred;
import io.distributedlock.engine.store.CommandBudget.Lane;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Scheduler;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.spi.Ticker;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Random sequences of commands that are submitted, deferred, expedited and cancelled.
 */
@Tag("E20")
class CommandBudgetTests {

	private static final int COMMANDS = 3000;

	private final Timers timers = new Timers(new Scheduler(), "budget-test");

	private final ScheduledExecutorService store = Executors.newSingleThreadScheduledExecutor();

	private final CommandBudget budget = new CommandBudget(new Clock(Ticker.SYSTEM), this.timers);

	private final AtomicInteger inBackground = new AtomicInteger();

	private final AtomicInteger mostInBackground = new AtomicInteger();

	@AfterEach
	void close() {
		this.timers.close();
		this.store.shutdownNow();
	}

	@ParameterizedTest(name = "seed {0}")
	@ValueSource(longs = { 1, 2, 3, 4, 5 })
	void everyCommandStartsOnceWithinTheLimits(long seed) {
		Random random = new Random(Seeds.fixed(seed));
		AtomicIntegerArray starts = new AtomicIntegerArray(COMMANDS);
		int[] expected = new int[COMMANDS];
		for (int i = 0; i < COMMANDS; i++) {
			int number = i;
			int micros = random.nextBoolean() ? 0 : random.nextInt(3000);
			Deferred command = this.budget.command(random.nextInt(1_000_000_000), (lane) -> {
				starts.incrementAndGet(number);
				send(lane, micros);
			});
			int action = random.nextInt(6);
			expected[i] = (action == 0) ? 0 : 1;
			if (action == 0) {
				command.cancel();
			}
			if (random.nextBoolean()) {
				this.budget.submit(command);
			}
			else {
				this.budget.recheck(command);
			}
			if (action == 2) {
				command.start(this.budget.immediate());
			}
		}
		await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
			assertThat(starts).hasArray(expected);
			assertThat(this.budget.immediate().freeSlots()).isEqualTo(CommandBudget.IMMEDIATE_SLOTS);
		});
		assertThat(this.mostInBackground).hasValueBetween(1, CommandBudget.BACKGROUND_SLOTS);
	}

	private void send(Lane lane, int micros) {
		int background = (lane != this.budget.immediate()) ? 1 : 0;
		long sentAt = lane.begin();
		this.mostInBackground.accumulateAndGet(this.inBackground.addAndGet(background), Math::max);
		Runnable reply = () -> {
			this.inBackground.addAndGet(-background);
			lane.end(sentAt);
		};
		if (micros == 0) {
			reply.run();
		}
		else {
			this.store.schedule(reply, micros, TimeUnit.MICROSECONDS);
		}
	}

}
