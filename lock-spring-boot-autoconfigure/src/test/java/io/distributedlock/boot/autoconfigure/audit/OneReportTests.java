package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.RunOn;
import jakarta.annotation.PostConstruct;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that one start reports the mistakes in annotations, keys and setup together.
 */
class OneReportTests {

	private static final String[] MISTAKES = { "the method is private",
			"uses #orderNo, but the method has no such parameter", "has no unit", "adds two numbers",
			"without a separator", "do not exclude each other", "the call through 'this'", "returns a future (print)",
			"runOn has no effect", "there is no store 'etcd'", "distributed-lock.locks.stock.store is 'jdbc'",
			"@SchedulerLock has no effect" };

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
				ShedLockAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory", "distributed-lock.locks.stock.store=jdbc");

	@Test
	void oneStartReportsTwelveDifferentMistakes() {
		assertAllMistakes(this.runner);
	}

	@Test
	void beanThatIsRejectedBeforeItsInitMethodDoesNotHideTheOthers() {
		assertAllMistakes(this.runner.withBean(Seed.class), "Seed.seed() called from");
	}

	@Test
	void callOfAWrongKeyDuringStartupDoesNotRunAndDoesNotHideTheOthers() {
		AtomicBoolean returned = new AtomicBoolean();
		assertAllMistakes(
				this.runner.withBean("flag", AtomicBoolean.class, () -> returned).withBean(EarlyCaller.class));
		assertThat(returned).isFalse();
	}

	@Test
	void mistakesInTheSetupAloneAreReportedTogether() {
		this.runner.withBean(Scheduling.class)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(LockStoreSetupException.class)
				.hasMessageContainingAll("distributed-lock.locks.stock.store is 'jdbc'",
						"@SchedulerLock has no effect"));
	}

	private void assertAllMistakes(ApplicationContextRunner application, String... more) {
		application.withBean(Annotations.class)
			.withBean(Keys.class)
			.withBean(Calls.class)
			.withBean(Scheduling.class)
			.run((context) -> {
				assertThat(AuditedApplications.errors(context).lines()).hasSize(MISTAKES.length + more.length);
				assertThat(AuditedApplications.errors(context))
					.contains(Stream.concat(Stream.of(MISTAKES), Stream.of(more)).toList());
				assertThat(context).getFailure().hasStackTraceContaining("Write key = \"#orderId\"");
			});
	}

	static class Annotations {

		@DistributedLock(name = "a")
		private void hidden() {
		}

		@DistributedLock(name = "b", key = "#orderNo")
		public void misspelled(long orderId) {
		}

		@DistributedLock(name = "c", waitTime = "5")
		public void withoutUnit() {
		}

		@DistributedLock(name = "d", runOn = RunOn.ONE_INSTANCE)
		public void withoutSchedule() {
		}

		@DistributedLock(name = "e", store = "etcd")
		public void elsewhere() {
		}

	}

	static class Keys {

		@DistributedLock(name = "f", key = "#user + #coupon")
		public void sum(long user, long coupon) {
		}

		@DistributedLock(name = "g", key = "'claim:' + #user + #coupon", keepFor = "1m")
		public void joined(long user, long coupon) {
		}

		@DistributedLock(key = "'order:' + #id")
		public void pay(long id) {
		}

		@DistributedLock(key = "'order:' + #id")
		public void cancel(long id) {
		}

	}

	static class Calls {

		public void sellAll(List<Long> ids) {
			ids.forEach(this::sell);
		}

		@DistributedLock(name = "h", key = "#id")
		public void sell(Long id) {
		}

		@DistributedLock(name = "i")
		public CompletableFuture<String> print() {
			return CompletableFuture.completedFuture("label");
		}

	}

	@EnableScheduling
	static class Scheduling {

		@Scheduled(cron = "0 0 0 1 1 *")
		@SchedulerLock(name = "cleanup")
		public void cleanUp() {
		}

	}

	static class Seed {

		@PostConstruct
		void start() {
			seed();
		}

		@DistributedLock(name = "j")
		public void seed() {
		}

	}

	static class EarlyCaller {

		EarlyCaller(Keys keys, AtomicBoolean returned) {
			keys.sum(1, 2);
			returned.set(true);
		}

	}

}
