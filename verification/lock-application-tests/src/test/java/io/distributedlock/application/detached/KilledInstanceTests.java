package io.distributedlock.application.detached;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.DetachedLock;
import io.distributedlock.DetachedLocks;
import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockInspector;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.test.contract.Seeds;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A child JVM and a Spring application use one detached lock in random rounds, while
 * annotated callers wait for it. The last round kills the child after its acquisition.
 */
@Tag("all")
@Timeout(1800)
class KilledInstanceTests {

	private static final LockRequest DOCUMENT = ChildInstance.DOCUMENT;

	private static final Duration LONG_TTL = Duration.ofMinutes(10);

	private final Random random = new Random(Seeds.fresh());

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<String> staleTokens = new ArrayList<>(List.of("malformed"));

	private final List<DetachedLocks> instances = new ArrayList<>();

	private ConfigurableApplicationContext context;

	private ChildInstance child;

	private long lastFence;

	/** No annotated call may start before this time. */
	private long heldUntil;

	@AfterEach
	void stop() throws InterruptedException {
		this.threads.shutdownNow();
		if (this.child != null) {
			this.child.kill();
		}
		if (this.context != null) {
			this.context.close();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc" })
	void holdersNeverOverlapAndFencingTokensRise(String store) throws Exception {
		start(store);
		String address = "jdbc".equals(store) ? Servers.POSTGRES.url() : String.valueOf(Servers.REDIS.port());
		this.child = new ChildInstance(address);
		this.instances.add(this.child);
		for (int round = 1; round < 5; round++) {
			round(round == 2 || this.random.nextInt(10) == 0, false);
		}
		round(false, true);
		assertThat(this.context.getBean(LockInspector.class).statistics()).allMatch((name) -> name.lost() == 0);
	}

	private void start(String store) {
		this.context = new SpringApplicationBuilder(Application.class, Documents.class).web(WebApplicationType.NONE)
			.run(Stream
				.of(Servers.arguments("--distributed-lock.redis.prefix=detached:",
						"--distributed-lock.command-timeout=10s", "--spring.data.jpa.repositories.enabled=false"))
				.map((argument) -> argument.replace("store=redis", "store=" + store))
				.toArray(String[]::new));
		this.instances.add(this.context.getBean(DetachedLocks.class));
	}

	private void round(boolean expires, boolean kills) throws Exception {
		DetachedLock lock = acquire(kills ? this.child : anyInstance(), expires ? LockSettings.MIN_TTL : LONG_TTL);
		assertRises(lock.fencingToken());
		Callable<Call> caller = this.context.getBean(Documents.class)::publish;
		List<Future<Call>> callers = List.of(this.threads.submit(caller), this.threads.submit(caller));
		LockInspector inspector = this.context.getBean(LockInspector.class);
		eventually().until(() -> expires || !inspector.waiting().isEmpty());
		if (kills) {
			this.child.kill();
			this.instances.remove(this.child);
		}
		for (int i = this.random.nextInt(3); i >= 0; i--) {
			// Some renewals of a short lock arrive before its expiry, and some after.
			Thread.sleep(expires ? this.random.nextInt(600) : 0);
			assertRejected(this.staleTokens.get(this.random.nextInt(this.staleTokens.size())));
			confirm(lock, expires, () -> anyInstance().check(DOCUMENT, lock.token()));
			confirm(lock, expires, () -> anyInstance().renew(DOCUMENT, lock.token()));
		}
		if (!expires) {
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> anyInstance().acquire(DOCUMENT.withTtl(LONG_TTL)));
			this.heldUntil = System.nanoTime();
			assertThat(anyInstance().release(DOCUMENT, lock.token())).isTrue();
			assertRejected(lock.token());
		}
		assertRanAfterHolder(callers);
		assertRejected(lock.token());
		this.staleTokens.add(lock.token());
	}

	// A pause of the machine can outlast the short ttl, which fails the acquisition.
	private DetachedLock acquire(DetachedLocks instance, Duration ttl) {
		return eventually().ignoreExceptionsInstanceOf(LockException.class).until(() -> {
			long sentAt = System.nanoTime();
			DetachedLock lock = instance.acquire(DOCUMENT.withTtl(ttl));
			this.heldUntil = sentAt + lock.remaining().toNanos();
			return lock;
		}, Objects::nonNull);
	}

	private void confirm(DetachedLock lock, boolean expires, Supplier<Optional<DetachedLock>> command) {
		long sentAt = System.nanoTime();
		command.get().ifPresentOrElse((held) -> {
			assertThat(held.fencingToken()).isEqualTo(lock.fencingToken());
			this.heldUntil = Math.max(this.heldUntil, sentAt + held.remaining().toNanos());
		}, () -> assertThat(expires && System.nanoTime() > this.heldUntil).as("the ttl has elapsed").isTrue());
	}

	private void assertRejected(String token) {
		assertThat(anyInstance().renew(DOCUMENT, token)).isEmpty();
		assertThat(anyInstance().check(DOCUMENT, token)).isEmpty();
		assertThat(anyInstance().release(DOCUMENT, token)).isFalse();
	}

	private void assertRanAfterHolder(List<Future<Call>> callers) throws Exception {
		List<Call> calls = new ArrayList<>();
		for (Future<Call> caller : callers) {
			calls.add(caller.get());
		}
		calls.sort(Comparator.comparingLong(Call::start));
		for (Call call : calls) {
			assertThat(call.start()).as("start of an annotated call").isGreaterThanOrEqualTo(this.heldUntil);
			assertRises(call.fence());
			this.heldUntil = call.end();
		}
	}

	private void assertRises(long fence) {
		assertThat(fence).as("fencing token").isGreaterThan(this.lastFence);
		this.lastFence = fence;
	}

	private DetachedLocks anyInstance() {
		return this.instances.get(this.random.nextInt(this.instances.size()));
	}

	private static ConditionFactory eventually() {
		return await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(5));
	}

	@EnableAutoConfiguration(
			excludeName = { "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
					"org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration" })
	static class Application {

	}

	static class Documents {

		@DistributedLock(name = "document", key = "'1'", waitTime = "2m")
		Call publish() throws InterruptedException {
			long start = System.nanoTime();
			Thread.sleep(1);
			return new Call(start, System.nanoTime(), LockContext.current("document").orElseThrow().fencingToken());
		}

	}

	record Call(long start, long end, long fence) {
	}

}
