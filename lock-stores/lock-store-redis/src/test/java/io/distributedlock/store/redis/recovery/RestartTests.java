package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A single server restarts or is flushed while locks are held (rule R18).
 */
@Tag("gate")
@Execution(ExecutionMode.CONCURRENT)
class RestartTests {

	@AutoClose
	private final Deployment deployment = new Deployment();

	private final RedisServerProcess redis = this.deployment.server();

	@BothClients
	void everyKindOfLeaseSurvivesARestartWithoutPersistence(String client) {
		LockEngine rival = instance(client);
		List<Lease> leases = Deployment.holdEachKind(instance(client));
		restart();
		Deployment.assertExcludeUntilReleased(leases, rival);
		assertThat(leases).allMatch((lease) -> lease.fencingToken() < Deployment.lockOnce(rival));
	}

	@BothClients
	void snapshotNeitherLosesALockNorRevivesAReleasedOne(String client) {
		LockEngine holder = instance(client);
		LockEngine rival = instance(client);
		Lease released = Deployment.hold(holder, Deployment.request("released"));
		Lease predecessor = Deployment.hold(rival, Deployment.EXCLUSIVE);
		this.redis.command("SAVE");
		released.release();
		predecessor.release();
		List<Lease> leases = Deployment.holdEachKind(holder);
		restart();
		Deployment.assertExcludeUntilReleased(leases, rival);
		assertThat(Deployment.acquires(rival, Deployment.request("released"))).isTrue();
	}

	@BothClients
	void keptKeysAndDetachedLocksSurviveACrashAfterASnapshot(String client) {
		LockEngine writer = instance(client);
		LockEngine rival = instance(client);
		LockRequest released = LockRequest.of("released", 7);
		String token = writer.detachedLocks().acquire(released).token();
		assertThat(rival.detachedLocks().release(released, token)).isTrue();
		this.redis.command("SAVE");
		List<LockRequest> payments = IntStream.range(0, 20).mapToObj((i) -> Deployment.request("payment" + i)).toList();
		payments.forEach((payment) -> writer.execute(payment.withKeepFor(Duration.ofHours(1)), Lease::isHeld));
		writer.detachedLocks().acquire(LockRequest.of("detached", 7));
		restart();
		assertThat(payments).as("requests that run again").noneMatch((request) -> Deployment.acquires(rival, request));
		assertThat(Deployment.acquires(rival, Deployment.request("detached"))).isFalse();
		assertThat(Deployment.acquires(rival, Deployment.request("released"))).isTrue();
	}

	@Test
	void instanceThatStartsJustAfterTheRestartFindsTheLocksHeld() {
		List<Lease> leases = Deployment.holdEachKind(instance("lettuce"));
		restart();
		Deployment.assertExcludeUntilReleased(leases, instance("jedis"));
	}

	@BothClients
	void holderRestoresItsLocksAfterTheRestartedServerHasHungForTwoSeconds(String client) throws InterruptedException {
		TcpProxy link = this.deployment.linkTo(this.redis);
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(client, link.port()));
		LockEngine rival = instance(client);
		link.refuseConnections();
		restart();
		CompletableFuture.runAsync(() -> Deployment.lockEventually(rival), Thread::startVirtualThread);
		awaitPause();
		this.redis.freeze();
		link.restore();
		// The duration of the fault.
		Thread.sleep(2000);
		this.redis.thaw();
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@BothClients
	@Tag("timing")
	void instanceThatStartsBeforeTheHolderReconnectsFindsTheLocksHeld(String client) throws InterruptedException {
		TcpProxy link = this.deployment.linkTo(this.redis);
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(client, link.port()));
		link.refuseConnections();
		restart();
		CompletableFuture<LockEngine> rival = CompletableFuture.supplyAsync(() -> instance(client),
				Thread::startVirtualThread);
		awaitPause();
		// The duration of the fault.
		Thread.sleep(600);
		link.restore();
		Deployment.assertExcludeUntilReleased(leases, rival.join());
	}

	@BothClients
	void callsWithoutAWaitTimeWaitForTheEndOfThePause(String client) {
		LockEngine instance = instance(client);
		restart();
		awaitPause();
		List<CompletableFuture<Lease>> leases = Stream
			.of(Deployment.request("fair").withFair(true), Deployment.request("read").withMode(LockMode.READ),
					Deployment.request("permit").withPermits(2))
			.map(instance::acquireAsync)
			.toList();
		assertThat(instance.detachedLocks().acquire(LockRequest.of("detached")).fencingToken())
			.isGreaterThanOrEqualTo(pauseEnd());
		assertThat(leases).allMatch((lease) -> lease.join().fencingToken() >= pauseEnd() && lease.join().release());
	}

	@BothClients
	void holderThatReleasesOrDowngradesDuringThePauseHasNotLostItsLock(String client) {
		LockEngine holder = instance(client);
		LockEngine rival = instance(client);
		LockRequest shared = Deployment.request("downgraded").withOwner(LockOwner.create("writer"));
		Lease writer = holder.acquire(shared);
		Lease reader = holder.acquire(shared.withMode(LockMode.READ));
		Lease first = Deployment.hold(holder, Deployment.EXCLUSIVE);
		CompletableFuture<Lease> next = holder.acquireAsync(Deployment.EXCLUSIVE.withWaitTime(Duration.ofSeconds(20)));
		Lease kept = Deployment.hold(holder, Deployment.request("kept").withMinHold(Duration.ofMinutes(1)));
		restart();
		awaitPause();
		assertThat(List.of(writer, first, kept)).allMatch(Lease::release);
		assertThat(Deployment.acquires(rival, Deployment.request("kept"))).isFalse();
		assertThat(Deployment.acquires(rival, Deployment.request("downgraded"))).isFalse();
		assertThat(List.of(reader, next.join())).allMatch(Lease::release);
	}

	@Test
	void holderThatMissesThePauseDoesNotContinueAfterAnotherHolder() {
		TcpProxy link = this.deployment.linkTo(this.redis);
		Lease lease = Deployment.hold(this.deployment.instance("lettuce", link.port()), Deployment.EXCLUSIVE);
		LockEngine rival = instance("lettuce");
		link.refuseConnections();
		restart();
		assertThat(Deployment.acquires(rival, Deployment.EXCLUSIVE)).isTrue();
		link.restore();
		Deployment.eventually().until(() -> !lease.isHeld());
		assertThat(Deployment.acquires(rival, Deployment.EXCLUSIVE)).isTrue();
	}

	@Test
	void forceReleasedLockDoesNotReturnAndNoneIsForcedDuringThePause() {
		LockEngine holder = instance("lettuce");
		LockEngine operator = instance("jedis");
		Lease forced = Deployment.hold(holder, Deployment.EXCLUSIVE);
		Lease held = Deployment.hold(holder, Deployment.request("held"));
		this.redis.command("SAVE");
		assertThat(operator.forceRelease(forced.key(), null, forced.fencingToken())).isTrue();
		Deployment.eventually().until(() -> !forced.isHeld());
		restart();
		assertThatExceptionOfType(LockStoreException.class)
			.isThrownBy(() -> operator.forceRelease(held.key(), null, held.fencingToken()))
			.withMessageContaining("holders are restoring their locks");
		assertThat(Deployment.acquires(operator, Deployment.EXCLUSIVE)).isTrue();
		assertThat(held.release()).isTrue();
	}

	@BothClients
	void deletedKeysCauseNoPauseAndTheirHoldersLearnOfItBeforeTheNextRenewal(String client) {
		LockEngine instance = instance(client);
		long pauseEnd = pauseEnd();
		List<Lease> leases = Deployment.holdEachKind(instance);
		this.redis.command("EVAL", "return redis.call('DEL', unpack(redis.call('KEYS', '*')))", "0");
		Deployment.eventually().atMost(Duration.ofSeconds(4)).until(() -> leases.stream().noneMatch(Lease::isHeld));
		this.redis.command("FLUSHALL");
		Deployment.lockOnce(instance);
		assertThat(pauseEnd()).isEqualTo(pauseEnd);
	}

	private LockEngine instance(String client) {
		return this.deployment.instance(client, this.redis.port());
	}

	private void restart() {
		this.redis.kill();
		this.redis.restart();
	}

	private void awaitPause() {
		Deployment.eventually().until(() -> this.redis.command("EXISTS", "lock:server").equals(":1"));
	}

	private long pauseEnd() {
		return Long.parseLong(this.redis.command("GET", "lock:server").split(",")[1]);
	}

}
