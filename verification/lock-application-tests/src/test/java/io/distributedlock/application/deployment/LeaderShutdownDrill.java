package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Shuts down a leader 50 times while its JMS listener is processing a message, and logs
 * the times from the end of its last message to the first message of its successor.
 */
class LeaderShutdownDrill {

	private static final int SHUTDOWNS = 50;

	private static final Work WORK = Work.LEADER_CONTAINER;

	private final Ledger ledger = new Ledger();

	@Test
	void successorStartsAfterTheLastMessageOfTheLeader() throws Exception {
		long seed = Seeds.fresh();
		try (Infrastructure infrastructure = new Infrastructure(Infrastructure.Store.REDIS);
				Fleet fleet = new Fleet(infrastructure, this.ledger)) {
			this.ledger.verify(seed, () -> replaceLeaders(fleet, new Random(seed)));
		}
		List<Long> millis = this.ledger.takeovers(WORK).stream().map(Duration::toMillis).sorted().toList();
		assertThat(millis).hasSize(SHUTDOWNS);
		// Not a logger, because the applications log only errors.
		System.out.printf("%d shutdowns without an overlap. Takeover: min %d ms, median %d ms, max %d ms%n", SHUTDOWNS,
				millis.get(0), millis.get(SHUTDOWNS / 2), millis.get(SHUTDOWNS - 1));
	}

	private void replaceLeaders(Fleet fleet, Random random) {
		Instance leader = start(fleet);
		this.ledger.awaitUnit(WORK, leader.name()::equals);
		for (int i = 0; i < SHUTDOWNS; i++) {
			Instance follower = start(fleet);
			Hold message = this.ledger.hold(WORK, leader.name()::equals);
			Waits.until("a message on the leader", message::hasCaptured);
			CompletableFuture<Void> shutdown = Waits.inBackground(leader::close);
			Waits.observe(Duration.ofMillis(100 + random.nextInt(300)));
			message.release();
			this.ledger.awaitUnit(WORK, follower.name()::equals);
			Waits.until("the shutdown of the leader", shutdown::isDone);
			shutdown.join();
			leader = follower;
		}
	}

	private static Instance start(Fleet fleet) {
		Instance instance = fleet.create(Instance.Options.REGISTERED_CONTAINER);
		instance.startWithContainerOnly();
		return instance;
	}

}
