package io.distributedlock.store.etcd.commands;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.store.etcd.attempts.Reservations;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.attempts.TrackedAttempts;
import io.distributedlock.store.etcd.client.EtcdErrors;
import io.distributedlock.store.etcd.client.RevisionGuard;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.Transactions;
import io.distributedlock.store.etcd.client.WindowLeases;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.QueueEntry;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.etcd.signals.Mailbox;
import io.distributedlock.test.outage.Gateway;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * How what attempts have is taken away, whatever happens meanwhile.
 */
@Tag("gate")
class CleanupTests {

	private static EtcdServer etcd;

	private static Client client;

	private final EtcdErrors errors = new EtcdErrors("test", "/test/");

	private final Timers timers = new Timers("cleanup-test");

	private final DeadlineWatch deadlines = new DeadlineWatch("cleanup-test-deadlines", "test", this.errors::timedOut,
			this.errors::closed);

	private final KeyLayout layout = new KeyLayout("/test/");

	private Transactions transactions;

	private Sessions sessions;

	@BeforeAll
	static void start() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		etcd = EtcdServer.start();
		client = Client.builder().endpoints(etcd.endpoint()).build();
	}

	@AfterAll
	static void stop() {
		if (etcd != null) {
			client.close();
			etcd.close();
		}
	}

	@BeforeEach
	void open() {
		this.deadlines.start();
		this.transactions = new Transactions(client.getKVClient(), new RevisionGuard(), this.errors, this.timers);
		this.sessions = new Sessions(client.getLeaseClient(), client.getKVClient(), this.layout, "jvm", this.errors,
				this.transactions, this.timers, Duration.ofSeconds(5), Duration.ofMillis(100), (session) -> {
				});
	}

	@AfterEach
	void close() {
		this.sessions.close();
		this.deadlines.close();
		this.timers.close();
	}

	private Context context() {
		Housekeeping housekeeping = new Housekeeping(Duration.ofSeconds(1));
		return new Context(this.layout, "jvm", Duration.ofSeconds(1), Duration.ofSeconds(1), this.errors, this.timers,
				this.transactions, this.sessions, new TrackedAttempts(housekeeping), new Reservations(),
				new KeptWindows(new WindowLeases(client.getLeaseClient(), this.transactions, this.errors, this.timers,
						Duration.ofSeconds(1)), this.timers),
				new Mailbox(client.getWatchClient(), this.transactions, this.errors, this.layout, "none", this.timers,
						housekeeping),
				new Scripts(), this.deadlines);
	}

	private Session session(Duration time) {
		CompletableFuture<Session> found = new CompletableFuture<>();
		this.sessions.use(Runnable::run, time, found::complete);
		return found.join();
	}

	@Test
	void aGrantThatMayBeOnAnotherLeaseIsNotGoneWithItsOwn() {
		Session session = session(Duration.ofSeconds(5));
		Session other = session(Duration.ofSeconds(20));
		LockKey key = LockKey.of("moved");
		Context context = context();
		TrackedAttempt tracked = context.attempts().open(key, AttemptId.random());
		LockRecord held = LockRecord.held(tracked.attempt(), "jvm", Duration.ofSeconds(5), 1).written(1);
		assertThat(tracked.held(session, held, 1, List.of(), System.nanoTime() + 5_000_000_000L)).isTrue();
		etcd.freeze();
		try {
			new ExtendOperation(context, key,
					new RenewCommand(key, tracked.attempt(), Duration.ofSeconds(20), Duration.ofSeconds(2)))
				.start();
			this.sessions.lost(session);
			assertThat(tracked.isGoneWithItsLease()).isFalse();
			assertThat(tracked.doubtful()).isSameAs(other);
		}
		finally {
			etcd.thaw();
		}
	}

	@Test
	void aReservationOrACoolingIsEndedHoweverOftenItFails() throws IOException {
		try (Gateway closed = Gateway.closed();
				Client nowhere = Client.builder().endpoints("http://" + closed.address()).waitForReady(false).build()) {
			this.transactions = new Transactions(nowhere.getKVClient(), new RevisionGuard(), this.errors, this.timers);
			Context context = context();
			AtomicInteger tries = new AtomicInteger();
			new ScheduledExpiry(context, System.nanoTime(), null, () -> {
				tries.incrementAndGet();
				return new RemoveOperation(context, LockKey.of("cooling"), 7, Duration.ofSeconds(1));
			}).ended();
			AtomicLong now = new AtomicLong(System.nanoTime());
			await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(20)).until(() -> {
				context.attempts().tick(now.addAndGet(60_000_000_000L), () -> CompletableFuture.completedFuture(null));
				return tries.get() > 10;
			});
		}
	}

	@Test
	void anAttemptThatGetsTheLockReservedWhileItIsEndedKeepsNothing() {
		LockKey key = LockKey.of("ended");
		AttemptId attempt = AttemptId.random();
		KV kv = client.getKVClient();
		ByteSequence record = this.layout.record(key.id());
		ByteSequence entry = this.layout.entry(key.id(), "jvm");
		kv.put(record, LockRecord.held(AttemptId.random(), "other", Duration.ofSeconds(5), 1).encode()).join();
		kv.put(entry, QueueEntry.encode(attempt, "jvm", Instant.now())).join();
		QueueEntry waiting = QueueEntry.decode(kv.get(entry).join().getKvs().get(0));
		AtomicInteger calls = new AtomicInteger();
		KV meddled = (KV) Proxy.newProxyInstance(KV.class.getClassLoader(), new Class<?>[] { KV.class },
				(proxy, method, arguments) -> {
					if (calls.incrementAndGet() == 2) {
						kv.put(record, LockRecord.reserved(waiting, Duration.ofSeconds(1)).encode()).join();
						kv.delete(entry).join();
					}
					return method.invoke(kv, arguments);
				});
		this.transactions = new Transactions(meddled, new RevisionGuard(), this.errors, this.timers);
		assertThat(new EndOperation(context(), key, attempt, Duration.ofSeconds(5)).start())
			.succeedsWithin(Duration.ofSeconds(5));
		assertThat(kv.get(record).join().getKvs()).isEmpty();
		assertThat(kv.get(entry).join().getKvs()).isEmpty();
	}

}
