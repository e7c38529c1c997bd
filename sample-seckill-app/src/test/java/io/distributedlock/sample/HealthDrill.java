package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Health while each kind of store stands still for half a minute, and after it. It runs
 * by name only: {@code -Dtest=HealthDrill}.
 */
class HealthDrill {

	private static final Logger logger = LoggerFactory.getLogger(HealthDrill.class);

	private static final Duration SOON = Duration.ofSeconds(5);

	private static final Duration FREEZE = Duration.ofSeconds(30);

	@TempDir
	private static Path temp;

	@ParameterizedTest
	@CsvSource({ "redis, redis", "jdbc, postgres", "etcd, etcd", "zookeeper, zookeeper",
			"redlock, redlock-1 redlock-2 redlock-3" })
	void healthIsRightWithinSecondsBothWays(String store, String servers) throws IOException {
		Path directory = temp.toRealPath();
		try (Instances instances = new Instances()) {
			ConfigurableApplicationContext instance = instances.start(new Class<?>[] { SeckillApplication.class },
					directory.toString(), "distributed-lock.store=" + store, "seckill.statistics-cron=-");
			Client shop = Instances.client(instance);
			Callable<Integer> health = () -> shop.get("/actuator/health/lock").status();
			Awaitility.await().until(health, (status) -> status == 200);
			Instances.whileFrozen(directory, List.of(servers.split(" ")), () -> {
				try (Traffic traffic = new Traffic()) {
					traffic.add(instance.getBean(LockTemplate.class), LockRequest.of("order"));
					turns(store, health, 503);
					Awaitility.await()
						.during(FREEZE)
						.atMost(FREEZE.plus(SOON))
						.until(health, (status) -> status == 503);
				}
			});
			// Without callers, as behind a load balancer that has taken the instance out.
			turns(store, health, 200);
		}
	}

	private static void turns(String store, Callable<Integer> health, int expected) {
		long start = System.nanoTime();
		Awaitility.await().atMost(Duration.ofMinutes(1)).until(health, (status) -> status == expected);
		Duration taken = Duration.ofNanos(System.nanoTime() - start);
		logger.info("Health of {} turned {} after {} ms", store, expected, taken.toMillis());
		assertThat(taken).isLessThan(SOON);
	}

}
