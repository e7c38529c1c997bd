package io.distributedlock.store.redis.startup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The rules of {@code docs/reference/stores/redis.md}: enough, and none too many.
 */
@Tag("all")
class RedisAclTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private final AttemptId a = AttemptId.random();

	private final AttemptId b = AttemptId.random();

	private final AttemptId c = AttemptId.random();

	private RedisServerProcess redis;

	@BeforeEach
	void start() {
		this.redis = RedisServerProcess.start();
	}

	@AfterEach
	void stop() {
		this.redis.close();
	}

	/**
	 * Reads the rules where users read them.
	 */
	private static List<String> documented() {
		return documented("reset ");
	}

	private static List<String> documentedForReplicas() {
		return documented("\\+wait");
	}

	private static List<String> documented(String first) {
		for (Path folder = Path.of("").toAbsolutePath(); folder != null; folder = folder.getParent()) {
			Path page = folder.resolve("docs/reference/stores/redis.md");
			if (Files.exists(page)) {
				try {
					Matcher line = Pattern.compile("(?m)^ACL SETUSER locks (" + first + ".*)$")
						.matcher(Files.readString(page));
					assertThat(line.find()).isTrue();
					return Arrays.asList(line.group(1).replace("<prefix>", "lock:").split(" "));
				}
				catch (IOException ex) {
					throw new IllegalStateException(ex);
				}
			}
		}
		throw new IllegalStateException("docs/reference/stores/redis.md not found");
	}

	static Stream<String> lockCommands() {
		List<String> connection = List.of("+hello", "+auth", "+ping", "+info", "+client|setname", "+select",
				"+unsubscribe");
		return documented().stream().filter((rule) -> rule.startsWith("+") && !connection.contains(rule));
	}

	private void permit(List<String> rules) {
		Stream<String> command = Stream.concat(Stream.of("ACL", "SETUSER", "locks"), rules.stream());
		assertThat(this.redis.command(command.toArray(String[]::new))).isEqualTo("+OK");
	}

	private RedisConnectionFactory user(String client, String password) {
		return user(client, password, 0);
	}

	private RedisConnectionFactory user(String client, String password, int database) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", this.redis.port());
		server.setUsername("locks");
		server.setPassword(password);
		server.setDatabase(database);
		return client.equals("lettuce") ? new LettuceConnectionFactory(server) : new JedisConnectionFactory(server);
	}

	@ParameterizedTest
	@CsvSource({ "lettuce,0", "lettuce,3", "jedis,0", "jedis,3" })
	void allFeaturesWorkWithTheDocumentedRules(String client, int database) {
		permit(documented());
		try (StoreFixture one = StoreFixture.of(user(client, "secret", database));
				StoreFixture two = StoreFixture.of(user(client, "secret", database))) {
			assertThat(one.store().check()).isEmpty();
			one.awaitSignals("one");
			two.awaitSignals("two");
			Granted granted = (Granted) one.acquire(KEY, this.a);
			assertThat(one.renew(KEY, this.a)).isEqualTo(RenewReply.RENEWED);
			assertThat(one.extend(KEY, this.a, 4)).isInstanceOf(ExtendReply.Extended.class);
			assertThat(((Refused) two.enqueue(KEY, this.b)).queued()).isTrue();
			assertThat(StoreFixture.get(one.store().inspect(KEY, StoreFixture.TIMEOUT))).isPresent();
			assertThat(one.releaseAndEnqueue(KEY, this.a, this.c, 4)).isEqualTo(new ReleaseReply.Queued(true));
			await().until(() -> two.reserved().contains(this.b));
			Granted next = (Granted) two.acquireAgain(KEY, this.b);
			assertThat(next.firstToken()).isGreaterThan(granted.firstToken());
			assertThat(StoreFixture.get(one.store().forceRelease(KEY, next.firstToken(), StoreFixture.TIMEOUT)))
				.isTrue();
			await().until(() -> two.revoked().contains(this.b) && one.reserved().contains(this.c));
			one.abandon(KEY, this.c);
			assertThat(one.acquire(KEY, this.a)).isInstanceOf(Granted.class);
			assertThat(one.release(KEY, this.a)).isInstanceOf(ReleaseReply.Released.class);
		}
	}

	@ParameterizedTest
	@MethodSource("lockCommands")
	void missingCommandIsNamedByTheCheck(String rule) {
		String command = rule.substring(1);
		permit(documented());
		permit(List.of("-" + command));
		try (StoreFixture fixture = StoreFixture.of(user("lettuce", "secret"))) {
			RedisLockStore store = fixture.store();
			if (command.equals("subscribe")) {
				// The check names the latest failure, which can be that of a connection.
				await().untilAsserted(() -> assertThat(store.check()).singleElement()
					.asString()
					.contains("SUBSCRIBE", "docs/reference/stores/redis.md"));
				assertThat(fixture.acquire(KEY, this.a)).isInstanceOf(Granted.class);
				assertThat(((Refused) fixture.enqueue(KEY, this.b)).queued()).isFalse();
				return;
			}
			if (command.equals("time")) {
				assertThat(store.check()).isEmpty();
				assertThat(fixture.acquire(KEY, this.a)).isInstanceOf(Granted.class);
				return;
			}
			if (command.equals("publish")) {
				assertThat(store.check()).singleElement()
					.asString()
					.contains(command.toUpperCase(java.util.Locale.ROOT), "docs/reference/stores/redis.md");
				assertThat(fixture.acquire(KEY, this.a)).isInstanceOf(Granted.class);
				return;
			}
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining(command.toUpperCase(java.util.Locale.ROOT))
				.withMessageContaining("docs/reference/stores/redis.md")
				.matches((ex) -> !ex.isRetryable());
		}
	}

	/**
	 * What a client does about a subscription that is refused must not get between a
	 * command and its answer.
	 */
	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void eachCommandGetsItsOwnAnswerWhileTheSubscriptionIsRefusedAgainAndAgain(String client) {
		permit(documented());
		permit(List.of("-subscribe"));
		try (StoreFixture fixture = StoreFixture.of(user(client, "secret"))) {
			long begun = System.nanoTime();
			for (int i = 0; i < 500 || System.nanoTime() - begun < 600_000_000; i++) {
				LockKey key = LockKey.of("stock", i);
				AttemptId holder = AttemptId.random();
				assertThat(fixture.acquire(key, holder)).isInstanceOf(Granted.class);
				assertThat(fixture.acquire(key, AttemptId.random())).isInstanceOf(Refused.class);
				assertThat(fixture.renew(key, holder)).isEqualTo(RenewReply.RENEWED);
				assertThat(fixture.release(key, holder)).isEqualTo(new ReleaseReply.Released(false));
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void signalsArriveAgainAfterASubscriptionWasRefusedForAWhile(String client) {
		permit(documented());
		try (StoreFixture fixture = StoreFixture.of(user(client, "secret"))) {
			fixture.awaitSignals("before");
			permit(List.of("-subscribe"));
			this.redis.command("CLIENT", "KILL", "TYPE", "pubsub");
			await().until(() -> this.redis.command("ACL", "LOG").contains("subscribe"));
			permit(List.of("+subscribe"));
			await().atMost(Duration.ofSeconds(30))
				.until(() -> this.redis.command("PUBSUB", "CHANNELS", "lock:*").contains("lock:"));
			fixture.awaitSignals("after");
		}
	}

	@Test
	void releasesWorkForAUserWhoMayNotReadManyRecordsAtOnce() {
		permit(documented());
		permit(List.of("-mget"));
		try (StoreFixture fixture = StoreFixture.of(user("lettuce", "secret"))) {
			fixture.acquire(KEY, this.a);
			// A single release does not use MGET.
			List<ReleaseCommand> releases = List.of(
					new ReleaseCommand(KEY, this.a, Duration.ZERO, StoreFixture.TIMEOUT),
					new ReleaseCommand(LockKey.of("other"), this.b, Duration.ZERO, StoreFixture.TIMEOUT));
			assertThat(fixture.store().releaseEach(releases).stream().map(StoreFixture::get))
				.containsExactly(new ReleaseReply.Released(false), new ReleaseReply.NotOwner());
			assertThat(fixture.acquire(KEY, this.b)).isInstanceOf(Granted.class);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void waitingForReplicasNeedsAPermissionMoreThatIsDocumented(String client) {
		// Without these it takes ten seconds until a replica follows.
		this.redis.command("CONFIG", "SET", "repl-ping-replica-period", "1");
		this.redis.command("CONFIG", "SET", "repl-diskless-sync-delay", "0");
		RedisServerProcess replica = RedisServerProcess.start("--replicaof", "127.0.0.1 " + this.redis.port());
		try {
			RedisGroup.awaitFollowers(this.redis, 1);
			permit(documented());
			try (RedisLockStore store = RedisLockStore.builder(user(client, "secret")).waitReplicas(1).build()) {
				assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
					.withMessageContaining("WAIT")
					.withMessageContaining("docs/reference/stores/redis.md")
					.matches((ex) -> !ex.isRetryable());
			}
			permit(documentedForReplicas());
			try (StoreFixture fixture = new StoreFixture(
					RedisLockStore.builder(user(client, "secret")).waitReplicas(1).build())) {
				assertThat(fixture.store().check()).isEmpty();
				assertThat(fixture.acquire(KEY, this.a)).isInstanceOf(Granted.class);
				assertThat(fixture.renew(KEY, this.a)).isEqualTo(RenewReply.RENEWED);
				assertThat(fixture.release(KEY, this.a)).isEqualTo(new ReleaseReply.Released(false));
			}
		}
		finally {
			replica.close();
		}
	}

	@Test
	void keysAndChannelsOfOthersAreNamedByTheCheck() {
		permit(documented());
		try (RedisLockStore store = RedisLockStore.builder(user("lettuce", "secret")).prefix("mine:").build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("docs/reference/stores/redis.md")
				.withMessageContaining("mine:");
		}
	}

	@Test
	void userWithoutChannelsGetsOneWarning() {
		permit(documented());
		permit(List.of("resetchannels"));
		try (StoreFixture fixture = StoreFixture.of(user("lettuce", "secret"))) {
			assertThat(fixture.store().check()).singleElement().asString().contains("docs/reference/stores/redis.md");
			assertThat(fixture.acquire(KEY, this.a)).isInstanceOf(Granted.class);
		}
	}

	@Test
	void checkNeedsNoPermissionToReadSettings() {
		permit(documented());
		permit(List.of("-info"));
		try (RedisLockStore store = RedisLockStore.builder(user("lettuce", "secret")).build()) {
			assertThat(store.check()).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void wrongPasswordIsToldFromAMissingOneAndNeverShown(String client) {
		permit(documented());
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> RedisLockStore.builder(user(client, "guessed-pass")).build())
			.withMessageContaining("spring.data.redis.password")
			.matches((ex) -> !ex.isRetryable() && !ex.getMessage().contains("guessed-pass"));
		this.redis.command("CONFIG", "SET", "requirepass", "secret");
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> StoreFixture.of(client.equals("lettuce") ? StoreFixture.lettuceFactory(this.redis.port())
					: new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", this.redis.port()))))
			.withMessageContaining("requires a password");
	}

}
