package io.distributedlock.compatibility;

import java.io.IOException;
import java.util.UUID;
import java.util.stream.Stream;

import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The release and this version share detached locks and kept keys on a Redis that evicts
 * their records. Each test runs in both directions.
 */
@Timeout(300)
class EvictingRedisUpgradeTests {

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static RemoteInstance release;

	@AutoClose
	private static RemoteInstance current;

	private final String lock = "lock" + UUID.randomUUID();

	@BeforeAll
	static void start() throws IOException {
		redis = RedisServerProcess.start("--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru");
		release = RemoteInstance.ofRelease(redis.port());
		current = RemoteInstance.ofThisVersion(redis.port());
	}

	static Stream<Arguments> directions() {
		Named<RemoteInstance> old = Named.of("release", release);
		Named<RemoteInstance> upgraded = Named.of("this version", current);
		return Stream.of(Arguments.of(old, upgraded), Arguments.of(upgraded, old));
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("directions")
	void evictedDetachedLockIsHeldUntilTheOtherVersionReleasesIt(RemoteInstance first, RemoteInstance second) {
		String token = first.call("detach", this.lock);
		assertThat(second.call("waiters", this.lock)).isEqualTo("0");
		assertTakenAfterEvictions(second, first);
		evict();
		assertThat(second.call("renew", this.lock, token)).isEqualTo("true");
		assertTakenAfterEvictions(first, second);
		evict();
		assertThat(second.call("release", this.lock, token)).isEqualTo("true");
		assertNothingLeft();
		assertThat(first.call("renew", this.lock, token)).isEqualTo("false");
		assertThat(first.call("detach", this.lock)).isNotEqualTo(RemoteInstance.TAKEN);
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("directions")
	void detachedLockThatIsEvictedImmediatelyCanBeReleased(RemoteInstance first, RemoteInstance second) {
		String token = first.call("detach", this.lock);
		evict();
		assertThat(second.call("release", this.lock, token)).isEqualTo("true");
		assertNothingLeft();
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("directions")
	void evictedKeyIsKeptUntilTheOtherVersionClearsIt(RemoteInstance first, RemoteInstance second) {
		assertThat(first.call("keep", this.lock)).isEqualTo("true");
		assertTakenAfterEvictions(second, first);
		evict();
		assertThat(second.call("clear", this.lock)).isEqualTo("true");
		evict();
		assertThat(second.call("keep", this.lock)).isEqualTo("true");
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("directions")
	void keyThatIsKeptAgainAfterAClearSurvivesItsEviction(RemoteInstance first, RemoteInstance second) {
		first.call("keep", this.lock);
		assertThat(first.call("clear", this.lock)).isEqualTo("true");
		assertThat(first.call("keep", this.lock)).isEqualTo("true");
		// An eviction of all keys would also remove the time of the clear.
		assertThat(redis.command("DEL", "lock:l:" + this.lock)).isEqualTo(":1");
		assertThat(second.call("keep", this.lock)).isEqualTo(RemoteInstance.TAKEN);
	}

	private void assertTakenAfterEvictions(RemoteInstance... instances) {
		for (RemoteInstance instance : instances) {
			evict();
			assertThat(instance.call("detach", this.lock)).isEqualTo(RemoteInstance.TAKEN);
		}
	}

	private void evict() {
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(redis.command("EXISTS", "lock:l:" + this.lock)).isEqualTo(":0");
		redis.command("CONFIG", "SET", "maxmemory", "1gb");
	}

	private void assertNothingLeft() {
		assertThat(redis.command("KEYS", "*" + this.lock)).isEmpty();
		assertThat(redis.command("HEXISTS", "lock:copies", "lock:l:" + this.lock)).isEqualTo(":0");
	}

}
