package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.operation.HolderRecord;
import io.distributedlock.store.redis.operation.RaiseOperation;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;

/**
 * A Redlock server with one lock. It queues its requests, so that a test chooses the
 * order of all replies. {@code RedlockScriptTests} checks the corresponding scripts.
 */
final class SimulatedServer {

	private static final AttemptId PLACEHOLDER = AttemptId.random();

	final RedlockNode node = Mockito.mock(RedlockNode.class,
			Mockito.withSettings().stubOnly().defaultAnswer(this::receive));

	AttemptId holder;

	boolean kept;

	/** The highest token that the server has offered or stored. */
	long mark;

	long firstToken;

	/** A server whose mark is far ahead of its clock offers only one token. */
	int mostTokens = Integer.MAX_VALUE;

	/** The time for which another attempt has held the lock. */
	Duration age = Duration.ofMinutes(30);

	/** Fails each request before it is sent. */
	boolean disconnected;

	/** Replies before the next server receives its request. */
	boolean repliesImmediately;

	/** The deadline of the latest acquisition, extension or renewal. */
	long deadline;

	private final Deque<Request<?>> requests = new ArrayDeque<>();

	/** The attempt whose renewal has found no record. Its restoration comes next. */
	private AttemptId missing;

	private AttemptId restored;

	boolean hasRequest() {
		return !this.requests.isEmpty();
	}

	void reply() {
		this.requests.remove().reply();
	}

	void executeAndLoseReply() {
		Request<?> request = this.requests.remove();
		request.command().get();
		request.result().completeExceptionally(new StoreException("No reply", true, true, null));
	}

	void refuseConnection() {
		this.requests.remove().result().completeExceptionally(new StoreException("Refused", false, true, null));
	}

	/** Lets the later requests overtake the first. */
	void delayRequest() {
		this.requests.add(this.requests.remove());
	}

	private Object receive(InvocationOnMock call) {
		return switch (call.getMethod().getName()) {
			case "acquire" -> acquire(call.getArgument(0), call.getArgument(1));
			case "extend" -> extend(call.getArgument(0), call.getArgument(1));
			case "raise" -> queue(() -> raise(call.getArgument(1), call.getArgument(2), call.getArgument(3)));
			case "renew" -> renew(call.getArgument(0), call.getArgument(1));
			case "release" -> queue(() -> release(call.getArgument(0)));
			case "abandon" -> queue(() -> abandon(call.getArgument(1)));
			case "sendTogether" -> List.of(restore(call.<List<?>>getArgument(0).get(0)));
			case "isSilent" -> false;
			case "toString" -> "simulated";
			default -> throw new UnsupportedOperationException(call.getMethod().getName());
		};
	}

	private <R> CompletableFuture<R> queue(Supplier<R> command) {
		Request<R> request = new Request<>(command, new CompletableFuture<>());
		this.requests.add(request);
		if (this.disconnected) {
			refuseConnection();
		}
		else if (this.repliesImmediately) {
			reply();
		}
		return request.result();
	}

	private CompletableFuture<AcquireReply> acquire(AcquireCommand command, long deadline) {
		this.deadline = deadline;
		return queue(() -> {
			if (this.holder != null) {
				return new AcquireReply.Refused(this.holder.toString(), command.ttl().minus(this.age), false, false);
			}
			this.holder = command.attempt();
			int tokens = Math.min(command.tokens(), this.mostTokens);
			this.firstToken = takeTokens(tokens);
			return new AcquireReply.Granted(this.firstToken, tokens);
		});
	}

	private CompletableFuture<ExtendReply> extend(ExtendCommand command, long deadline) {
		this.deadline = deadline;
		return queue(() -> holds(command.attempt())
				? new ExtendReply.Extended(takeTokens(command.tokens()), command.tokens())
				: new ExtendReply.NotOwner());
	}

	private long takeTokens(int count) {
		this.mark += count;
		return this.mark - count + 1;
	}

	private boolean raise(AttemptId attempt, long first, long last) {
		if (holds(attempt)) {
			this.mark = Math.max(this.mark, last);
			this.firstToken = (first != RaiseOperation.SAME_FIRST) ? first : this.firstToken;
		}
		return holds(attempt);
	}

	private List<CompletableFuture<RenewReply>> renew(List<RenewCommand> commands, long deadline) {
		this.deadline = deadline;
		return commands.stream().map((command) -> queue(() -> {
			this.missing = (this.holder == null) ? command.attempt() : null;
			return holds(command.attempt()) ? RenewReply.RENEWED : RenewReply.NOT_OWNER;
		})).toList();
	}

	private ReleaseReply release(ReleaseCommand command) {
		if (!holds(command.attempt())) {
			return new ReleaseReply.NotOwner();
		}
		this.kept = command.keepFor().compareTo(Duration.ZERO) > 0;
		this.holder = this.kept ? AttemptId.random() : null;
		return new ReleaseReply.Released(false);
	}

	private Void abandon(AttemptId attempt) {
		this.holder = (holds(attempt) || holds(PLACEHOLDER)) ? null : this.holder;
		return null;
	}

	/** The three steps are the placeholder, the verification and the replacement. */
	private CompletableFuture<?> restore(Object item) {
		if (!(item instanceof RenewCommand lock)) {
			return queue(() -> {
				this.holder = holds(PLACEHOLDER) ? this.restored : this.holder;
				return holds(this.restored);
			});
		}
		if (this.missing == null) {
			return queue(() -> Optional.of(new HolderRecord(lock.attempt(), "1".repeat(32) + "instance"))
				.filter((record) -> holds(lock.attempt())));
		}
		this.restored = this.missing;
		this.missing = null;
		return queue(() -> {
			this.holder = PLACEHOLDER;
			return new AcquireReply.Granted(1, 1);
		});
	}

	boolean holds(AttemptId attempt) {
		return attempt.equals(this.holder);
	}

	private record Request<R>(Supplier<R> command, CompletableFuture<R> result) {

		void reply() {
			this.result.complete(this.command.get());
		}

	}

}
