package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

import javax.sql.DataSource;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.etcd.EtcdLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.jdbc.JdbcLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redlock.RedlockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.zookeeper.ZooKeeperLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.job.JobDetector;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * A JVM of a drill, with one application context for each setup. The first argument is
 * the offset of its clock. Each further argument contains a name and properties,
 * separated by spaces.
 */
final class JobInstance {

	static final String SHEDLOCK = "shedlock-";

	static final String INTERVALS = "intervals=true";

	private static final String CRON = "0/${seconds} * * * * *";

	private static volatile boolean hangs;

	private JobInstance() {
	}

	public static void main(String[] arguments) throws IOException {
		try {
			for (String setup : List.of(arguments).subList(1, arguments.length)) {
				List<String> words = List.of(setup.split(" "));
				new SpringApplicationBuilder(Scheduling.class).sources(jobs(setup))
					.sources(clients(setup))
					.web(WebApplicationType.NONE)
					.properties(words.subList(1, words.size()).toArray(String[]::new))
					.properties("setup=" + words.get(0), "offset=" + arguments[0], "spring.main.banner-mode=off",
							"logging.level.root=warn", "logging.exception-conversion-word=%ex{0}")
					.run();
			}
			System.out.println("READY");
			// Any input makes the next runs hang, and the end of the input ends the JVM.
			while (System.in.read() >= 0) {
				hangs = true;
			}
		}
		catch (RuntimeException ex) {
			ex.printStackTrace();
		}
		Runtime.getRuntime().halt(0);
	}

	private static Class<?>[] jobs(String setup) {
		boolean intervals = setup.contains(INTERVALS);
		if (setup.startsWith(SHEDLOCK)) {
			return new Class<?>[] { ShedLock.class, intervals ? IntervalJobs.ShedLocked.class : ShedLocked.class };
		}
		return new Class<?>[] { Library.class, intervals ? IntervalJobs.Locked.class : Locked.class };
	}

	private static Class<?>[] clients(String setup) {
		if (setup.contains("spring.data.redis.")) {
			return new Class<?>[] { Redis.class };
		}
		return setup.contains("spring.datasource.") ? new Class<?>[] { Database.class } : new Class<?>[0];
	}

	record Recorder(String setup, Clock clock) {

		void run(long trigger) throws InterruptedException {
			boolean killed = hangs;
			System.out.println("RUN " + this.setup + " " + trigger + " " + (now() - trigger) + " " + killed);
			if (killed) {
				// The drill kills this JVM while the job holds its lock.
				Thread.sleep(60_000);
			}
		}

		void runInterval(String job) throws InterruptedException {
			long start = System.currentTimeMillis();
			// Models the work of the job.
			Thread.sleep(10);
			System.out.println("INTERVAL %s %s %d %d %d".formatted(this.setup, job, start, System.currentTimeMillis(),
					ProcessHandle.current().pid()));
			if (hangs && job.startsWith("hanging")) {
				// The drill kills this JVM while the job holds its lock.
				Thread.sleep(60_000);
			}
		}

		long now() {
			// A scheduler can fire a few milliseconds early.
			return this.clock.instant().plusMillis(20).getEpochSecond();
		}

	}

	@EnableScheduling
	static class Scheduling {

		@Bean
		static Recorder recorder(Environment environment) {
			return new Recorder(environment.getRequiredProperty("setup"),
					Clock.offset(Clock.systemUTC(), Duration.parse(environment.getRequiredProperty("offset"))));
		}

		@Bean
		static ThreadPoolTaskScheduler taskScheduler(Recorder recorder) {
			ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
			scheduler.setPoolSize(IntervalJobs.NAMES.size());
			scheduler.setClock(recorder.clock());
			scheduler.setThreadNamePrefix(recorder.setup() + "-");
			return scheduler;
		}

	}

	@ImportAutoConfiguration({ RedisLockStoreAutoConfiguration.class, RedlockStoreAutoConfiguration.class,
			JdbcLockStoreAutoConfiguration.class, EtcdLockStoreAutoConfiguration.class,
			ZooKeeperLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
			DistributedLockAspectAutoConfiguration.class })
	static class Library {

	}

	static class Locked {

		private final Recorder recorder;

		private final JobDetector jobs;

		Locked(Recorder recorder, JobDetector jobs) {
			this.recorder = recorder;
			this.jobs = jobs;
		}

		@Scheduled(cron = CRON)
		@DistributedLock(name = "job")
		public void run() throws InterruptedException {
			this.recorder.run(Objects.requireNonNull(this.jobs.jobs().get(0).activity().latestRun()).getEpochSecond());
		}

	}

	@EnableSchedulerLock(defaultLockAtMostFor = "10m")
	static class ShedLock {

		@Bean
		static LockProvider lockProvider(ObjectProvider<RedisConnectionFactory> redis,
				ObjectProvider<DataSource> database) {
			RedisConnectionFactory connections = redis.getIfAvailable();
			return (connections != null) ? new RedisLockProvider(connections)
					: new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
						.withJdbcTemplate(new JdbcTemplate(database.getObject()))
						.usingDbTime()
						.build());
		}

	}

	static class ShedLocked {

		private final Recorder recorder;

		ShedLocked(Recorder recorder) {
			this.recorder = recorder;
		}

		// ShedLock's manual sets both durations slightly below the interval.
		@Scheduled(cron = CRON)
		@SchedulerLock(name = "job", lockAtLeastFor = "${period}", lockAtMostFor = "${period}")
		public void run() throws InterruptedException {
			this.recorder.run(this.recorder.now());
		}

	}

	@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
	static class Redis {

	}

	@ImportAutoConfiguration(DataSourceAutoConfiguration.class)
	static class Database {

	}

}
