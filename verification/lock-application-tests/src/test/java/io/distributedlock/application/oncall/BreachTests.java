package io.distributedlock.application.oncall;

import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory;
import io.distributedlock.spring.event.LockBreachEvent;
import io.distributedlock.spring.event.LockBreachEvent.Cause;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Redis forgets a lock in each way that it can, and the report says which it was.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class BreachTests {

	private static final LockRequest STOCK = LockRequest.of("stock", 42).withTtl(Duration.ofSeconds(6));

	/** Does not expire while its holder is cut off. */
	private static final LockRequest LONG_STOCK = STOCK.withTtl(Duration.ofSeconds(30));

	private final RedisServerProcess redis = RedisServerProcess.start();

	@AfterEach
	void stop() {
		this.redis.close();
	}

	private static Lease hold(Instance instance, LockRequest request) {
		await().until(() -> instance.bean(ServerHistory.class).before("redis", Duration.ZERO).isPresent());
		return instance.hold(request);
	}

	private static LockBreachEvent reportOf(Instance instance, Cause cause) {
		List<LockBreachEvent> heard = instance.bean(Instance.Heard.class).breaches;
		Instance.shows("breach " + cause, Duration.ofSeconds(20), () -> !heard.isEmpty());
		assertThat(heard).extracting(LockBreachEvent::cause).containsExactly(cause);
		assertThat(instance.json("locks", "breaches[0].cause")).isEqualTo(cause.name());
		return heard.get(0);
	}

	@Test
	void afterAFlushTheReportNamesTheOtherHolderAndForHowLongBothRan(CapturedOutput log) {
		try (Instance first = new Instance(this.redis.port()); Instance second = new Instance(this.redis.port())) {
			Lease lost = hold(first, STOCK);
			this.redis.command("FLUSHALL");
			long asked = System.nanoTime();
			Lease other = second.hold(STOCK);
			assertThat(reportOf(first, Cause.FLUSH).otherHolders()).containsExactly(second.id());
			await().until(() -> overlap(first).toSeconds() >= 3);
			lost.release();
			Duration both = Duration.ofNanos(System.nanoTime() - asked);
			await().until(() -> log.getOut().contains("has ended."));
			assertThat(overlap(first)).isLessThanOrEqualTo(both);
			assertThat(log.getOut()).contains("Lock-loss report for lock 'stock:42'",
					second.id() + " acquired the lock in the meantime");
			other.close();
		}
	}

	private static Duration overlap(Instance instance) {
		return Duration.parse(instance.json("locks", "breaches[0].overlap"));
	}

	@Test
	void aReaderIsNotTakenToHaveComeWithTheWriterWhoseTokenItCarries() {
		try (Instance instance = new Instance(this.redis.port())) {
			Lease writer = hold(instance, STOCK);
			await().during(Duration.ofSeconds(1)).until(writer::isHeld);
			long forced = System.nanoTime();
			instance.bean(LockInspector.class).forceRelease(STOCK.key(), null, writer.fencingToken());
			instance.hold(STOCK.withMode(LockMode.READ));
			reportOf(instance, Cause.FORCE_RELEASED);
			await().until(() -> !overlap(instance).isZero());
			assertThat(overlap(instance)).isLessThan(Duration.ofNanos(System.nanoTime() - forced));
		}
	}

	@Test
	void aRestartIsToldAsOne() {
		try (TcpProxy network = new TcpProxy(this.redis.port());
				Instance instance = new Instance(network.port());
				Instance other = new Instance(this.redis.port())) {
			hold(instance, LONG_STOCK);
			network.disconnect();
			this.redis.kill();
			this.redis.restart();
			takeOver(other);
			network.restore();
			assertThat(reportOf(instance, Cause.RESTART).explanation()).contains("cut off", "appendonly");
			assertThat(instance.findings("SERVER_RESTARTED")).contains("appendonly");
		}
	}

	private static void takeOver(Instance other) {
		await().atMost(Duration.ofSeconds(20))
			.ignoreException(LockStoreException.class)
			.until(() -> other.hold(LONG_STOCK).isHeld());
	}

	@Test
	void persistenceIsNotAdvisedAfterTheRestartOfAPersistentServer() {
		try (RedisServerProcess durable = RedisServerProcess.start("--appendonly", "yes");
				Instance instance = new Instance(durable.port())) {
			Lease lease = hold(instance, LONG_STOCK);
			durable.kill();
			durable.restart();
			await().atMost(Duration.ofSeconds(20)).until(() -> !instance.findings("SERVER_RESTARTED").isEmpty());
			assertThat(instance.findings("SERVER_RESTARTED")).doesNotContain("appendonly");
			assertThat(lease.release()).isTrue();
			assertThat(instance.bean(Instance.Heard.class).breaches).isEmpty();
		}
	}

	@Test
	void evictionsOfAProtectedServerAreNeitherAFindingNorTheCauseOfALoss() {
		this.redis.command("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
		this.redis.command("CONFIG", "SET", "maxmemory", "100mb");
		try (Instance instance = new Instance(this.redis.port())) {
			Lease lease = hold(instance, LONG_STOCK);
			this.redis.command("SET", "cached", "page", "EX", "600");
			this.redis.command("CONFIG", "SET", "maxmemory", "1");
			await().until(() -> this.redis.command("EXISTS", "cached").matches(":?0"));
			this.redis.command("CONFIG", "SET", "maxmemory", "100mb");
			assertThat(instance.findings("KEYS_EVICTED") + instance.findings("EVICTION_POLICY")).isEmpty();
			this.redis.command("EVAL", "return redis.call('DEL', unpack(redis.call('KEYS', 'lock:*')))", "0");
			assertThat(lease.release()).isFalse();
			reportOf(instance, Cause.DELETED);
		}
	}

	@Test
	void anEvictionIsToldAsOne() {
		try (Instance instance = new Instance(this.redis.port())) {
			hold(instance, STOCK);
			evictAll();
			assertThat(reportOf(instance, Cause.EVICTION).explanation()).contains("noeviction");
			assertThat(instance.findings("KEYS_EVICTED")).contains("keys were evicted");
			assertThat(instance.findings("EVICTION_POLICY")).contains("allkeys-lru");
		}
	}

	private void evictAll() {
		this.redis.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
		this.redis.command("CONFIG", "SET", "maxmemory", "1");
		await().until(() -> this.redis.command("DBSIZE").matches(":?0"));
		this.redis.command("CONFIG", "SET", "maxmemory", "100mb");
	}

	@Test
	void aDeletionIsNotTakenForAnEvictionOrAFlushOfEarlierDaysAndItsKeyIsSanitized() {
		this.redis.command("SET", "cached", "page");
		evictAll();
		this.redis.command("FLUSHALL");
		this.redis.command("CONFIG", "SET", "maxmemory", "0");
		try (Instance instance = new Instance(this.redis.port())) {
			// With a limit, this policy would have failed the startup.
			this.redis.command("CONFIG", "SET", "maxmemory", "100mb");
			Lease lease = hold(instance, LockRequest.of("account", "DE-4711"));
			// The record has a copy if the store has already noticed the limit.
			this.redis.command("EVAL",
					"return redis.call('DEL', 'lock:copies', unpack(redis.call('KEYS', '*DE-4711')))", "0");
			assertThat(lease.release()).isFalse();
			reportOf(instance, Cause.DELETED);
			assertThat(instance.get("locks").body()).doesNotContain("DE-4711");
			assertThat(instance.findings("KEYS_EVICTED")).isEmpty();
		}
	}

	@Test
	void aReplicaThatTookOverWithoutTheLockIsToldAsOne() {
		try (RedisServerProcess replica = RedisServerProcess.start();
				TcpProxy network = new TcpProxy(this.redis.port());
				Instance instance = new Instance(network.port());
				Instance other = new Instance(this.redis.port())) {
			this.redis.command("CONFIG", "SET", "repl-diskless-sync-delay", "0");
			replica.command("REPLICAOF", "127.0.0.1", String.valueOf(this.redis.port()));
			RedisGroup.awaitFollowers(this.redis, 1);
			replica.command("REPLICAOF", "NO", "ONE");
			// A server that is as young as the lock would be taken for a restarted one.
			await().until(() -> !replica.command("INFO", "server").matches("(?s).*uptime_in_seconds:[0-2]\\s.*"));
			hold(instance, LONG_STOCK);
			network.disconnect();
			this.redis.kill();
			// As with a managed service: the address stays, and leads to the other one.
			replica.command("CONFIG", "SET", "port", String.valueOf(this.redis.port()));
			takeOver(other);
			network.restore();
			assertThat(reportOf(instance, Cause.FAILOVER).explanation()).contains("cut off")
				.doesNotContain("wait-replicas");
		}
	}

	@Test
	void withoutInfoNoCauseIsMadeUp() {
		this.redis.command("ACL", "SETUSER", "default", "-info");
		try (Instance instance = new Instance(this.redis.port())) {
			Lease lease = instance.hold(STOCK);
			this.redis.command("FLUSHALL");
			lease.release();
			reportOf(instance, Cause.UNKNOWN);
			assertThat(instance.json("locks/advice", "unchecked")).contains("could not be read");
		}
	}

}
