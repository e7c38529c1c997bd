package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.support.StubInspector;
import org.junit.jupiter.api.Test;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that {@link LoadRules} detect the hang of a rarely used lock.
 */
class RareLockRulesTests {

	private static final LockKey REPORT = LockKey.of("report", "daily");

	private final DistributedLockProperties properties = new Binder(new MapConfigurationPropertySource())
		.bindOrCreate("distributed-lock", DistributedLockProperties.class);

	private final Usage usage = new Usage();

	private List<Rule> found(Consumer<LoadRules> check) {
		Findings findings = new Findings();
		check.accept(new LoadRules(this.properties, this.usage, findings));
		return findings.found().stream().map(Finding::rule).toList();
	}

	private List<Rule> whenHeldFor(long seconds) {
		HeldLock lock = new HeldLock(REPORT, "redis", "job", 1, Duration.ofSeconds(seconds), Duration.ofSeconds(9), 1,
				0);
		return found((rules) -> rules.checkHolders(List.of(lock)));
	}

	@Test
	void oneEarlierHoldIsEnoughAndIsRetainedWhileCallersTimeOut() {
		NameUsage report = this.usage.of("report");
		report.held(Duration.ofSeconds(5).toNanos());
		for (int period = 0; period < 3; period++) {
			report.timedOut();
			this.usage.nextPeriod();
		}
		assertThat(whenHeldFor(40)).isEmpty();
		assertThat(whenHeldFor(60)).containsExactly(Rule.HOLDER_HANGS);
	}

	@Test
	void firstHoldIsReportedAfterFiveMinutes() {
		assertThat(whenHeldFor(290)).isEmpty();
		assertThat(whenHeldFor(310)).containsExactly(Rule.HOLDER_HANGS);
	}

	@Test
	void remedyCoversLeaderElectionBeforeItMentionsRestart() {
		HeldLock lock = new HeldLock(REPORT, "redis", "job", 1, Duration.ofHours(1), Duration.ofSeconds(9), 1, 0);
		Findings findings = new Findings();
		new LoadRules(this.properties, this.usage, findings).checkHolders(List.of(lock));
		assertThat(findings.found().get(0).remedy()).containsSubsequence("report.leak-detection-threshold",
				"leader election", "Only if the holder is stuck, force release",
				"open transaction, kill this instance first");
	}

	@Test
	void occasionalCallersAreReportedOnlyWhileTheLockIsHeld() {
		long minuteAgo = System.nanoTime() - Duration.ofMinutes(1).toNanos();
		Crowd earlier = new Crowd("redis", minuteAgo, minuteAgo);
		earlier.refused(minuteAgo);
		this.usage.crowds().put(REPORT, earlier);
		this.usage.onRefused(REPORT, "redis", new LockNotAcquiredException(REPORT, Reason.TIMED_OUT, Duration.ZERO, ""),
				Duration.ZERO);
		StubInspector inspector = new StubInspector();
		assertThat(found((rules) -> rules.checkWaiters(inspector, List.of()))).isEmpty();
		inspector.heldElsewhere(REPORT);
		assertThat(found((rules) -> rules.checkWaiters(inspector, List.of()))).containsExactly(Rule.NOBODY_SERVED);
	}

}
