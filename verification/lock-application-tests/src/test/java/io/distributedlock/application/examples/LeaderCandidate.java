package io.distributedlock.application.examples;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.redis.RedisLockStore;

import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * A child JVM of {@link LeaderElectionDrill}. It prints each step of its work. A line of
 * input closes its application context, and the next line creates a new one.
 */
final class LeaderCandidate {

	static final Duration TTL = Duration.ofSeconds(2);

	private volatile ScheduledExecutorService worker;

	private LeaderCandidate() {
	}

	private void start(long token) {
		this.worker = Executors.newSingleThreadScheduledExecutor();
		this.worker.scheduleWithFixedDelay(() -> System.out.println("work " + token + " " + System.nanoTime()), 0, 5,
				TimeUnit.MILLISECONDS);
	}

	private void stop() throws InterruptedException {
		// The work continues briefly, so that an early release causes an overlap.
		this.worker.schedule(this.worker::shutdown, 100, TimeUnit.MILLISECONDS);
		this.worker.awaitTermination(1, TimeUnit.MINUTES);
	}

	public static void main(String[] args) throws IOException {
		LoggingSystem.get(LeaderCandidate.class.getClassLoader()).setLogLevel(null, LogLevel.WARN);
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
		LeaderCandidate work = new LeaderCandidate();
		do {
			try (AnnotationConfigApplicationContext context = createContext(args[0], args[1])) {
				context.registerBean(LeaderElection.class, () -> new LeaderElection(context.getBean(LockTemplate.class),
						"leader", work::start, work::stop));
				context.refresh();
				input.readLine();
			}
		}
		while (input.readLine() != null);
	}

	static AnnotationConfigApplicationContext createContext(String address, String id) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		TestPropertyValues.of("distributed-lock.ttl=" + TTL).applyTo(context);
		context.register(DistributedLockAutoConfiguration.class);
		if (address.startsWith("jdbc:")) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(address);
			pool.setMinimumIdle(1);
			context.registerBean(HikariDataSource.class, () -> pool);
			context.registerBean(LockStore.class,
					() -> JdbcLockStore.builder(context.getBean(HikariDataSource.class)).instanceId(id).build());
		}
		else {
			context.registerBean(LettuceConnectionFactory.class,
					() -> new LettuceConnectionFactory("127.0.0.1", Integer.parseInt(address)));
			context.registerBean(LockStore.class,
					() -> RedisLockStore.builder(context.getBean(LettuceConnectionFactory.class))
						.instanceId(id)
						.build());
		}
		return context;
	}

}
