package io.distributedlock.store.redis.primary;

import java.util.Random;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class OnlineReplicasTests {

	private final OnlineReplicas replicas = new OnlineReplicas();

	@Test
	void replicaIsAwaitedWhileItIsOnline() {
		this.replicas.reported(2);
		assertThat(this.replicas.awaited()).isEqualTo(2);
		this.replicas.reported(1);
		assertThat(this.replicas.awaited()).isOne();
	}

	@Test
	void stalledReplicaIsAwaitedAgainOnlyAfterAProbe() {
		this.replicas.reported(2);
		this.replicas.timedOut(1);
		this.replicas.reported(2);
		assertThat(this.replicas.awaited()).isOne();
		this.replicas.probed(2);
		assertThat(this.replicas.awaited()).isEqualTo(2);
	}

	@Test
	void joiningReplicaDoesNotReadmitAStalledOne() {
		this.replicas.reported(2);
		this.replicas.timedOut(1);
		this.replicas.reported(3);
		assertThat(this.replicas.awaited()).isEqualTo(2);
	}

	@Test
	void replicaThatOnlyTheSentinelsKnowIsLost() {
		this.replicas.reported(1);
		assertThat(this.replicas.hasLostReplicas(1)).isFalse();
		assertThat(this.replicas.hasLostReplicas(2)).isTrue();
	}

	@Test
	void countsStayConsistentForAnyOrderOfReplies() {
		long first = Seeds.fixed(0);
		for (long seed = first; seed < first + 100; seed++) {
			Random random = new Random(seed);
			OnlineReplicas counts = new OnlineReplicas();
			int online = 0;
			int most = 0;
			for (int step = 0; step < 50; step++) {
				int before = counts.awaited();
				int number = random.nextInt(5);
				switch (random.nextInt(3)) {
					case 0 -> {
						counts.reported(number);
						assertThat(number - counts.awaited()).as("excluded replicas, seed %d", seed)
							.isLessThanOrEqualTo(online - before);
						online = number;
						most = Math.max(most, number);
					}
					case 1 -> {
						counts.timedOut(number);
						assertThat(counts.awaited()).as("seed %d", seed).isEqualTo(Math.min(before, number));
					}
					default -> {
						counts.probed(number);
						assertThat(counts.awaited()).as("seed %d", seed).isBetween(before, Math.max(before, number));
					}
				}
				assertThat(counts.online()).as("seed %d", seed).isEqualTo(online);
				assertThat(counts.awaited()).as("seed %d", seed).isBetween(0, online);
				assertThat(counts.hasLostReplicas(0)).as("seed %d", seed).isEqualTo(counts.awaited() < most);
			}
		}
	}

}
