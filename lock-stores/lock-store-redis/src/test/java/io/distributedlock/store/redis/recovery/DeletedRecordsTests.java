package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.DetachedLock;
import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record that one instance has deleted does not outlast a restart, although its writer
 * restores it (rule R18). In most tests, the writer is cut off, so it cannot notice the
 * deletion.
 */
@Tag("gate")
@Execution(ExecutionMode.CONCURRENT)
class DeletedRecordsTests {

	private static final Duration HOUR = Duration.ofHours(1);

	@AutoClose
	private final Deployment deployment = new Deployment();

	private final RedisServerProcess redis = this.deployment.server();

	private final TcpProxy writerLink = this.deployment.linkTo(this.redis);

	@BothClients
	void releasedDetachedLocksDoNotReturnAndTheOthersDo(String client) {
		LockEngine writer = this.deployment.instance(client, this.writerLink.port());
		LockEngine other = this.deployment.instance(client, this.redis.port());
		List<String> tokens = IntStream.range(0, 200)
			.mapToObj((i) -> writer.detachedLocks().acquire(document(i)).token())
			.toList();
		this.writerLink.holdTraffic();
		assertThat(IntStream.range(0, 100)).allMatch((i) -> other.detachedLocks().release(document(i), tokens.get(i)));
		DetachedLock successor = other.detachedLocks().acquire(document(0));
		restart(other);
		Deployment.eventually().until(() -> IntStream.range(1, 100).noneMatch((i) -> exists(other, document(i))));
		assertThat(IntStream.range(100, 200)).allMatch((i) -> exists(other, document(i)));
		assertThat(other.detachedLocks().check(document(0), successor.token())).isPresent();
	}

	@BothClients
	@Tag("long")
	void releasedDetachedLocksDoNotReturnAfterTheReleasingInstanceHasStopped(String client) {
		LockEngine writer = this.deployment.instance(client, this.writerLink.port());
		LockEngine other = this.deployment.instance(client, this.redis.port());
		List<String> tokens = IntStream.range(0, 3000)
			.mapToObj((i) -> writer.detachedLocks().acquire(document(i)).token())
			.toList();
		Lease last = writer.acquire(Deployment.request("last"));
		assertThat(IntStream.range(0, 100)).allMatch((i) -> other.detachedLocks().release(document(i), tokens.get(i)));
		// The writer receives its notifications in order.
		other.forceRelease(last.key(), null, last.fencingToken());
		Deployment.eventually().until(() -> !last.isHeld());
		other.close();
		restart(writer);
		assertThat(IntStream.range(0, 100)).noneMatch((i) -> exists(writer, document(i)));
		assertThat(IntStream.range(100, 3000)).allMatch((i) -> exists(writer, document(i)));
	}

	@BothClients
	void recordsThatAnOperatorHasDeletedDoNotReturn(String client) {
		LockEngine writer = this.deployment.instance(client, this.writerLink.port());
		LockEngine operator = this.deployment.instance(client, this.redis.port());
		LockRequest forced = document(1);
		LockRequest cleared = Deployment.request("cleared").withKeepFor(HOUR);
		LockRequest kept = Deployment.request("kept").withKeepFor(HOUR);
		DetachedLock lock = operator.detachedLocks().acquire(forced);
		assertThat(writer.detachedLocks().renew(forced, lock.token())).isPresent();
		List.of(cleared, kept).forEach((request) -> writer.execute(request, Lease::isHeld));
		this.writerLink.holdTraffic();
		assertThat(operator.forceRelease(forced.key(), null, lock.fencingToken())).isTrue();
		clear(operator, cleared);
		restart(operator);
		Deployment.eventually().until(() -> !exists(operator, forced) && !exists(operator, cleared));
		assertThat(exists(operator, kept)).isTrue();
	}

	@BothClients
	void successorsOfClearedKeysSurvive(String client) {
		LockEngine writer = this.deployment.instance(client, this.writerLink.port());
		LockEngine other = this.deployment.instance(client, this.redis.port());
		List<LockRequest> requests = Stream.of("last", "kept-again", "held")
			.map((name) -> Deployment.request(name).withKeepFor(HOUR))
			.toList();
		requests.forEach((request) -> writer.execute(request, Lease::isHeld));
		this.writerLink.holdTraffic();
		requests.forEach((request) -> clear(other, request));
		other.execute(requests.get(1), Lease::isHeld);
		Lease held = other.acquire(requests.get(2));
		restart(other);
		Deployment.eventually().until(() -> !exists(other, requests.get(0)));
		assertThat(exists(other, requests.get(1))).isTrue();
		assertThat(held.release()).isTrue();
	}

	@Test
	void repeatedForcedReleaseSparesALaterReaderWithTheSameToken() {
		LockEngine instance = this.deployment.instance("lettuce", this.redis.port());
		LockEngine writer = this.deployment.instance("lettuce", this.writerLink.port());
		String token = writer.detachedLocks().acquire(document(1)).token();
		LockRequest read = Deployment.request("read").withMode(LockMode.READ);
		Lease forced = instance.acquire(read);
		this.writerLink.holdTraffic();
		// The newest deletion is repeated first, so this one follows the forced release.
		instance.detachedLocks().release(document(1), token);
		assertThat(instance.forceRelease(read.key(), null, forced.fencingToken())).isTrue();
		Deployment.eventually().until(() -> !forced.isHeld());
		assertThat(forced.release()).isFalse();
		Lease reader = instance.acquire(read);
		assertThat(reader.fencingToken()).isEqualTo(forced.fencingToken());
		restart(instance);
		Deployment.eventually().until(() -> !exists(instance, document(1)));
		assertThat(reader.release()).isTrue();
	}

	@Test
	void recordsWhoseDeletionIsUnknownReturnAndTheLoggedRemedyFreesThem() {
		Logger logger = (Logger) LoggerFactory.getLogger(RecordKeeper.class);
		ListAppender<ILoggingEvent> log = new ListAppender<>();
		log.list = new CopyOnWriteArrayList<>();
		log.start();
		logger.setLevel(Level.INFO);
		logger.addAppender(log);
		try {
			LockEngine writer = this.deployment.instance("lettuce", this.writerLink.port());
			LockEngine other = this.deployment.instance("lettuce", this.redis.port());
			LockRequest kept = Deployment.request("kept").withKeepFor(HOUR);
			DetachedLock lock = writer.detachedLocks().acquire(document(1));
			writer.execute(kept, Lease::isHeld);
			this.writerLink.holdTraffic();
			assertThat(other.detachedLocks().release(document(1), lock.token())).isTrue();
			clear(other, kept);
			other.close();
			this.redis.kill();
			// The notification of the release is lost with the connections.
			this.writerLink.disconnect();
			this.writerLink.resume();
			this.writerLink.restore();
			this.redis.restart();
			Deployment.lockEventually(writer);
			assertThat(log.list).extracting(ILoggingEvent::getFormattedMessage)
				.anyMatch((line) -> line.contains("1 kept keys and 1 detached locks")
						&& line.contains("/actuator/locks"));
			assertThat(writer.forceRelease(document(1).key(), null, lock.fencingToken())).isTrue();
			clear(writer, kept);
			assertThat(List.of(document(1), kept)).allMatch((request) -> writer.execute(request, Lease::isHeld));
		}
		finally {
			logger.detachAppender(log);
			logger.setLevel(null);
		}
	}

	private static LockRequest document(int id) {
		return LockRequest.of("document", id).withTtl(HOUR);
	}

	private static void clear(LockEngine operator, LockRequest request) {
		String period = operator.find(request.key(), null).orElseThrow().period();
		assertThat(operator.clearKeptKey(request.key(), null, period)).isTrue();
	}

	private static boolean exists(LockEngine instance, LockRequest request) {
		return instance.find(request.key(), null).isPresent();
	}

	/**
	 * Restarts the server without its data, and waits for the end of the pause.
	 */
	private void restart(LockEngine instance) {
		this.redis.kill();
		this.redis.restart();
		this.writerLink.resume();
		Deployment.lockEventually(instance);
	}

}
