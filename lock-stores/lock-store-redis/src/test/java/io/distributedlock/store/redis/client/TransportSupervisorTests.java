package io.distributedlock.store.redis.client;

import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.RedisTransport.ReplicatedAnswer;
import io.distributedlock.store.redis.client.RedisTransport.Subscriber;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisNode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Rule R16 and suspension, with servers whose replies the test controls.
 */
class TransportSupervisorTests {

	private static final RedisNode A = new RedisNode("a", 1);

	private static final RedisNode B = new RedisNode("b", 1);

	private static final RedisNode HANGING = new RedisNode("hanging", 1);

	private final CompletableFuture<RedisTransport> hangingSetup = new CompletableFuture<>();

	private final Source source = new Source();

	private final List<Server> opened = new CopyOnWriteArrayList<>();

	private final Set<RedisNode> unreachable = ConcurrentHashMap.newKeySet();

	private final TransportSupervisor transport = new TransportSupervisor(() -> this.source, this::open,
			Duration.ofSeconds(1));

	@AfterEach
	void close() {
		this.hangingSetup.cancel(false);
		this.transport.close();
	}

	private RedisTransport open(RedisNode node) {
		if (HANGING.equals(node)) {
			return this.hangingSetup.join();
		}
		if (this.unreachable.contains(node)) {
			throw RedisErrors.translate(new ConnectException("refused"), node.toString());
		}
		Server server = new Server();
		this.opened.add(server);
		return server;
	}

	/**
	 * Runs a command, and returns its reply or its error.
	 */
	private CompletableFuture<Object> run(boolean wanted) {
		CompletableFuture<Object> outcome = new CompletableFuture<>();
		this.transport.run(null, false, List.of(), List.of(), () -> wanted,
				(reply, error) -> outcome.complete((reply != null) ? reply : error));
		return outcome;
	}

	private static void assertFailure(Object outcome, boolean mayHaveExecuted) {
		assertThat(outcome).isInstanceOfSatisfying(StoreException.class, (failure) -> {
			assertThat(failure.mayHaveExecuted()).isEqualTo(mayHaveExecuted);
			assertThat(failure.isRetryable()).isTrue();
		});
	}

	@Test
	void replyOfAFormerPrimaryIsDiscardedBeforeTheWorkerHasReacted() {
		CompletableFuture<Object> outcome = run(true);
		this.source.term = new PrimarySource.Term(B, false);
		this.opened.get(0).commands.get(0).accept(List.of(), null);
		assertFailure(outcome.join(), true);
	}

	@Test
	void primaryThatHangsDuringTheSetupDoesNotDelayTheNextFailover() {
		this.source.change(HANGING, false);
		await().until(() -> this.hangingSetup.getNumberOfDependents() > 0);
		this.source.change(B, false);
		await().until(() -> this.opened.size() == 2);
		Server late = new Server();
		this.hangingSetup.complete(late);
		await().until(() -> late.closed);
	}

	@Test
	void acknowledgementOfAFormerPrimaryIsDiscarded() {
		RecordedAnswer answer = new RecordedAnswer(new CopyOnWriteArrayList<>());
		this.transport.runAndWait(null, false, List.of(), List.of(), answer);
		ReplicatedAnswer sent = this.opened.get(0).replicated.get(0);
		sent.script(List.of(), null);
		this.source.change(B, false);
		sent.replicas(1);
		assertThat(answer.events()).hasSize(2);
		assertFailure(answer.events().get(1), true);
	}

	@Test
	void commandsWaitDuringAPromotionAndGoToTheNewPrimary() {
		this.source.change(A, true);
		assertThat(this.transport.timedOut(true)).hasMessageContaining("during a Sentinel failover");
		run(false);
		CompletableFuture<Object> outcome = run(true);
		this.source.change(B, false);
		await().until(() -> this.opened.size() == 2 && !this.opened.get(1).commands.isEmpty());
		assertThat(this.opened.get(0).commands).isEmpty();
		assertThat(this.opened.get(1).commands).hasSize(1);
		this.opened.get(1).commands.get(0).accept(List.of(), null);
		assertThat(outcome).isCompletedWithValue(List.of());
		await().until(() -> this.opened.get(0).closed);
	}

	@Test
	void abortedPromotionKeepsTheConnections() {
		this.source.change(A, true);
		run(true);
		this.source.change(A, false);
		await().until(() -> this.opened.get(0).commands.size() == 1);
		assertThat(this.opened).hasSize(1);
	}

	@Test
	void unreachableNewPrimaryIsAnOutageUntilItResponds() {
		this.unreachable.add(B);
		this.source.change(B, false);
		assertFailure(await().until(run(true)::join, (outcome) -> true), false);
		assertThat(this.opened.get(0).commands).isEmpty();
		this.unreachable.clear();
		await().until(() -> this.opened.size() == 2);
	}

	@Test
	void closingFailsTheWaitingCommands() {
		this.source.change(A, true);
		CompletableFuture<Object> waiting = run(true);
		this.transport.close();
		assertThat(List.of(waiting.getNow(""), run(true).getNow(""))).hasOnlyElementsOfType(StoreException.class);
		assertThat(this.opened.get(0).closed).isTrue();
	}

	@Test
	void commandThatFailedAsNotSentIsNotSentAfterResume() {
		this.source.change(A, true);
		CompletableFuture<Object> waiting = run(true);
		this.transport.suspend();
		assertThat(waiting.getNow("")).isInstanceOfSatisfying(StoreException.class,
				(failure) -> assertThat(failure.mayHaveExecuted()).isFalse());
		this.source.change(A, false);
		this.transport.resume();
		this.transport.close();
		assertThat(this.opened).hasSize(2).allSatisfy((server) -> assertThat(server.commands).isEmpty());
	}

	@Test
	void temporaryTransportFollowsThePrimaryAndIsClosedWhenNoReplyIsAwaited() {
		this.transport.subscribe(new byte[0], new Signals("a"));
		this.transport.suspend();
		assertThat(this.opened.get(0).closed).isTrue();
		this.source.change(A, true);
		AtomicBoolean wanted = new AtomicBoolean(true);
		this.transport.run(null, false, List.of(), List.of(), wanted::get, (reply, error) -> wanted.set(false));
		await().until(() -> this.opened.size() == 2);
		this.source.change(B, false);
		await().until(() -> this.opened.size() == 3 && this.opened.get(2).commands.size() == 1);
		this.transport.suspend();
		Server temporary = this.opened.get(2);
		assertThat(temporary.closed).isFalse();
		assertThat(temporary.subscribers).isEmpty();
		temporary.commands.get(0).accept(List.of(), null);
		await().until(() -> temporary.closed);
	}

	@Test
	void temporaryTransportBecomesThePermanentOneOnResume() {
		Signals signals = new Signals("a");
		this.transport.subscribe(new byte[0], signals);
		this.transport.suspend();
		assertThat(signals.areArriving()).isFalse();
		run(true);
		this.transport.resume();
		this.opened.get(0).subscribers.get(0).disconnected();
		assertThat(signals.areArriving()).isTrue();
		assertThat(this.opened).hasSize(2);
		assertThat(this.opened.get(1).commands).hasSize(1);
	}

	@Test
	void heartbeatReconnectsOnlyAfterResume() {
		this.transport.suspend();
		this.transport.ping();
		this.transport.suspend();
		assertThat(this.opened).hasSize(1);
		this.unreachable.add(A);
		this.transport.resume();
		assertFailure(run(true).join(), false);
		this.unreachable.clear();
		this.transport.ping();
		await().until(() -> this.opened.size() == 2);
		this.transport.close();
		assertThat(this.opened.get(1).commands).isEmpty();
	}

	@Test
	void clientThatFollowsThePrimaryItselfIsNotReplaced() {
		Server server = new Server();
		List<Server> servers = new CopyOnWriteArrayList<>();
		try (TransportSupervisor cluster = new TransportSupervisor(null, (primary) -> {
			servers.add(server);
			return server;
		}, Duration.ofSeconds(1))) {
			BiConsumer<List<byte[]>, Throwable> answer = (reply, error) -> {
			};
			cluster.demoted();
			cluster.run(null, false, List.of(), List.of(), () -> true, answer);
			assertThat(server.commands).containsExactly(answer);
		}
		assertThat(servers).hasSize(1);
		assertThat(server.closed).isTrue();
	}

	private static final class Source implements PrimarySource {

		private volatile Term term = new Term(A, false);

		private volatile Runnable listener;

		@Override
		public Term current() {
			return this.term;
		}

		@Override
		public void start(Runnable listener) {
			this.listener = listener;
		}

		void change(RedisNode primary, boolean paused) {
			this.term = new Term(primary, paused);
			this.listener.run();
		}

	}

	private static final class Server extends RecordingTransport {

		private final List<BiConsumer<List<byte[]>, Throwable>> commands = new CopyOnWriteArrayList<>();

		private final List<ReplicatedAnswer> replicated = new CopyOnWriteArrayList<>();

		private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();

		private volatile boolean closed;

		@Override
		public void subscribe(byte[] channel, Subscriber subscriber) {
			this.subscribers.add(subscriber);
			subscriber.subscribed();
		}

		@Override
		public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
				BooleanSupplier wanted, BiConsumer<List<byte[]>, Throwable> answer) {
			this.commands.add(answer);
		}

		@Override
		public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
				ReplicatedAnswer answer) {
			this.replicated.add(answer);
		}

		@Override
		public void close() {
			this.closed = true;
		}

	}

	private record RecordedAnswer(List<Object> events) implements ReplicatedAnswer {

		@Override
		public boolean wanted() {
			return true;
		}

		@Override
		public int demanded() {
			return 1;
		}

		@Override
		public long waitUntil() {
			return 0;
		}

		@Override
		public Duration patience() {
			return Duration.ZERO;
		}

		@Override
		public long deadline() {
			return 0;
		}

		@Override
		public void script(List<byte[]> answer, Throwable error) {
			this.events.add((answer != null) ? answer : error);
		}

		@Override
		public void replicas(int acknowledged) {
			this.events.add(acknowledged);
		}

		@Override
		public void unknown(Throwable error) {
			this.events.add(error);
		}

	}

}
