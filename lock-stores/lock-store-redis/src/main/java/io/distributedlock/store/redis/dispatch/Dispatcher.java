package io.distributedlock.store.redis.dispatch;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import io.distributedlock.store.redis.replica.ReplicaRule;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends operations, coalesced where many meet, and sees to it that each of them ends by
 * its deadline, whatever the server does. One thread watches all deadlines; while nothing
 * is under way it wakes up for the heartbeat only.
 */
public final class Dispatcher implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger("io.distributedlock.store.redis.Dispatcher");

	private static final long TICK = 5_000_000;

	private static final int IDLE_TICKS = 20;

	private static final long RETRY_DELAY = 20_000_000;

	/** Renewals of many leases must not wait for one round trip after the other. */
	private static final int RENEW_WINDOW = 16;

	private static final int LEASE_WINDOW = 2;

	/** A call of that many acquires and releases goes alone. */
	private static final int LARGE = 4;

	private final RedisTransport transport;

	private final ReplicaRule replicas;

	/** Where the number of known replicas is kept, for each bucket. */
	private final RedisDialect dialect;

	private final Map<LockScript, AtomicReferenceArray<@Nullable Lane>> lanes = new EnumMap<>(LockScript.class);

	/** Releases go apart from acquires if those wait for replicas. */
	private final @Nullable AtomicReferenceArray<@Nullable Lane> releaseLanes;

	private final Queue<Lane> allLanes = new ConcurrentLinkedQueue<>();

	private final Set<Call> underWay = ConcurrentHashMap.newKeySet();

	private final Queue<Retry> retries = new ConcurrentLinkedQueue<>();

	private final Heartbeat heartbeat;

	private final Thread watch;

	private volatile boolean asleep;

	private volatile boolean closed;

	private volatile long lastAnswer = System.nanoTime();

	public Dispatcher(RedisTransport transport, RedisDialect dialect, ReplicaRule replicas, Heartbeat heartbeat) {
		this.transport = transport;
		this.heartbeat = heartbeat;
		this.dialect = dialect;
		this.replicas = replicas;
		int buckets = dialect.layout().buckets();
		this.releaseLanes = replicas.isOn() ? new AtomicReferenceArray<>(buckets) : null;
		for (LockScript script : List.of(LockScript.LEASE, LockScript.RENEW, LockScript.SHARE_RENEW)) {
			this.lanes.put(script, new AtomicReferenceArray<>(buckets));
		}
		this.watch = new Thread(this::watch, "distributed-lock-redis-deadlines");
		this.watch.setDaemon(true);
	}

	public void start() {
		this.watch.start();
	}

	/**
	 * Sends an operation, now or together with others of its bucket.
	 */
	public void submit(Operation<?> operation) {
		AtomicReferenceArray<@Nullable Lane> byBucket = lanes(operation);
		if (byBucket == null) {
			sendAlone(operation);
		}
		else {
			lane(operation, byBucket).submit(operation);
			wakeUp();
		}
	}

	/**
	 * Submits an operation for a thread that will only wait for the reply. With a
	 * blocking client, this method may block until the operation's deadline.
	 */
	public void submitForBlockedCaller(Operation<?> operation) {
		AtomicReferenceArray<@Nullable Lane> byBucket = lanes(operation);
		boolean sent = false;
		if (byBucket != null && !this.transport.pipelines()) {
			operation.blockedCaller(Thread.currentThread());
			sent = lane(operation, byBucket).sendForBlockedCaller(operation);
			operation.blockedCaller(null);
		}
		if (!sent) {
			submit(operation);
		}
	}

	private @Nullable AtomicReferenceArray<@Nullable Lane> lanes(Operation<?> operation) {
		return (this.releaseLanes != null && operation.script() == LockScript.LEASE && !operation.mayGrant())
				? this.releaseLanes : this.lanes.get(operation.script());
	}

	/**
	 * Sends operations of one script, those of one bucket together.
	 */
	public void submitAll(List<? extends Operation<?>> operations) {
		Map<Lane, List<Operation<?>>> byLane = new LinkedHashMap<>();
		for (Operation<?> operation : operations) {
			Lane lane = lane(operation, this.lanes.get(operation.script()));
			byLane.computeIfAbsent(lane, (any) -> new ArrayList<>()).add(operation);
		}
		byLane.forEach(Lane::submit);
		wakeUp();
	}

	/**
	 * Sends a batch of acquires or releases: one call after the other for each bucket,
	 * without waiting for answers in between, so that the whole takes one round trip.
	 * Each call is as large as others may be, so that Redis serves other clients between
	 * them.
	 */
	public void sendTogether(List<? extends Operation<?>> operations) {
		if (this.replicas.isOn()) {
			// Calls that wait for replicas need a connection each.
			operations.forEach(this::submit);
			return;
		}
		Map<Integer, List<Operation<?>>> byBucket = new LinkedHashMap<>();
		for (Operation<?> operation : operations) {
			List<Operation<?>> call = byBucket.computeIfAbsent(operation.bucket(), (bucket) -> new ArrayList<>());
			call.add(operation);
			if (call.size() == Lane.MOST_PER_CALL) {
				byBucket.remove(operation.bucket());
				send(call, () -> {
				});
			}
		}
		byBucket.values().forEach((call) -> send(call, () -> {
		}));
	}

	/**
	 * Sends an operation at once.
	 */
	public void sendAlone(Operation<?> operation) {
		send(List.of(operation), () -> {
		});
	}

	private Lane lane(Operation<?> operation, AtomicReferenceArray<@Nullable Lane> byBucket) {
		Lane lane = byBucket.get(operation.bucket());
		if (lane == null) {
			Lane created = operation.script().renews() ? new Lane(RENEW_WINDOW, Integer.MAX_VALUE, this::send)
					: new Lane(LEASE_WINDOW, LARGE, this::send);
			if (byBucket.compareAndSet(operation.bucket(), null, created)) {
				this.allLanes.add(created);
				return created;
			}
			lane = byBucket.get(operation.bucket());
		}
		return lane;
	}

	private void send(List<? extends Operation<?>> unordered, Runnable whenEnded) {
		List<? extends Operation<?>> operations = unordered.get(0).inOrder(unordered);
		Transmission call = new Transmission(operations, whenEnded);
		// Before the watch can see the call, so that it cannot withdraw an operation.
		for (int i = 0; i < operations.size(); i++) {
			operations.get(i).markSent();
		}
		this.underWay.add(call);
		wakeUp();
		if (this.closed) {
			failAll(call, StoreFailures.notExecuted("The lock store is closed.", null));
			return;
		}
		transmit(call);
	}

	private void transmit(Transmission call) {
		ScriptText script = this.dialect.text(call.script());
		try {
			if (this.replicas.isOn() && call.mayGrant()) {
				this.transport.runAndWait(script, call.withSource, call.keys, call.arguments,
						new GrantsAwaitingReplicas(call, this.replicas, this.transport.address(),
								this.dialect.layout().replicas(call.bucket()), call::completed, () -> end(call)));
			}
			else if (call.operations().size() == 1 && call.operations().get(0).mayBlockCurrentThread()) {
				// The watch fails the operation first, as it does for other calls.
				this.transport.runForBlockedCaller(script, call.withSource, call.keys, call.arguments, call,
						call.lastDeadline() + 2 * TICK, call);
			}
			else {
				this.transport.run(script, call.withSource, call.keys, call.arguments, call, call);
			}
		}
		catch (RuntimeException ex) {
			failAll(call, RedisErrors.translate(ex, this.transport.address()));
		}
	}

	/**
	 * Takes what a script said.
	 * @param grants where grants wait for replicas, null if they need not
	 */
	private void received(Call call, List<byte[]> answer, GrantsAwaitingReplicas.@Nullable Deferral grants) {
		long now = System.nanoTime();
		this.lastAnswer = now;
		try {
			Answer.Reader reader = new Answer.Reader(call.script(), answer);
			for (int i = 0; i < call.operations().size(); i++) {
				deliver(call.operations().get(i), reader, call.sentAt(), now, grants);
			}
		}
		catch (RuntimeException ex) {
			call.operations().forEach((operation) -> unreadable(operation, ex));
		}
		finally {
			// Last, so that what those who were just answered ask for next goes out in
			// one
			// call.
			if (grants == null) {
				end(call);
			}
		}
	}

	private void deliver(Operation<?> operation, Answer.Reader reader, long sentAt, long now,
			GrantsAwaitingReplicas.@Nullable Deferral grants) {
		try {
			Answer answer = reader.next();
			if (answer.isOfReplica()) {
				this.transport.demoted();
			}
			if (grants != null && operation.isGrant(answer)) {
				grants.defer(operation, () -> deliver(operation, answer, sentAt, now));
			}
			else {
				deliver(operation, answer, sentAt, now);
			}
		}
		catch (RuntimeException ex) {
			unreadable(operation, ex);
		}
	}

	private static void deliver(Operation<?> operation, Answer answer, long sentAt, long now) {
		try {
			if (!operation.isDone()) {
				operation.answered(answer, sentAt, now);
			}
		}
		catch (Throwable ex) {
			// Also an Error: those behind it have to be answered.
			unreadable(operation, ex);
		}
	}

	/**
	 * Whatever is wrong, the caller must not wait for its timeout to learn of it.
	 */
	private static void unreadable(Operation<?> operation, Throwable cause) {
		operation.fail(StoreFailures.outcomeUnknown(
				"The reply from Redis to the " + operation.script() + " script could not be read: " + cause, cause));
	}

	private void refused(Transmission call, Throwable error) {
		long now = System.nanoTime();
		RedisErrors kind = RedisErrors.of(error);
		if (kind.isAnswer()) {
			this.lastAnswer = now;
		}
		if (kind == RedisErrors.READONLY) {
			this.transport.demoted();
		}
		if (kind == RedisErrors.NOSCRIPT && !call.withSource) {
			call.withSource = true;
			transmit(call);
		}
		else if (kind == RedisErrors.TRYAGAIN && call.lastDeadline() - now > RETRY_DELAY) {
			this.retries.add(new Retry(now + RETRY_DELAY, () -> transmit(call)));
			wakeUp();
		}
		else if (kind.isAnswer() && call.operations().size() > 1) {
			// One operation must not make the others fail; all are idempotent.
			end(call);
			for (Operation<?> operation : call.operations()) {
				if (!operation.isDone()) {
					send(List.of(operation), () -> {
					});
				}
			}
		}
		else {
			failAll(call, this.transport.failed(error));
		}
	}

	private void failAll(Call call, StoreException failure) {
		end(call);
		for (Operation<?> operation : call.operations()) {
			operation.fail(failure);
		}
	}

	private void end(Call call) {
		this.underWay.remove(call);
		call.end();
	}

	private void wakeUp() {
		if (this.asleep) {
			LockSupport.unpark(this.watch);
		}
	}

	private void watch() {
		int idle = 0;
		while (!this.closed) {
			try {
				long pause = this.heartbeat.beat(System.nanoTime());
				idle = tick(System.nanoTime()) ? 0 : idle + 1;
				if (idle < IDLE_TICKS) {
					LockSupport.parkNanos(this, TICK);
				}
				else {
					this.asleep = true;
					if (isIdle()) {
						LockSupport.parkNanos(this, pause);
					}
					this.asleep = false;
					idle = 0;
				}
			}
			catch (RuntimeException ex) {
				// A heartbeat can meet a connection that is being closed.
				logger.atLevel(this.closed ? Level.DEBUG : Level.ERROR)
					.setCause(ex)
					.log("A deadline of a Redis command could not be enforced");
			}
		}
	}

	/**
	 * Tells whether nobody watches deadlines at the moment, since there are none.
	 */
	boolean isAsleep() {
		return this.asleep;
	}

	private boolean isIdle() {
		return this.underWay.isEmpty() && this.retries.isEmpty() && this.allLanes.stream().allMatch(Lane::isIdle);
	}

	private boolean tick(long now) {
		boolean busy = false;
		for (Call call : this.underWay) {
			busy = true;
			for (Operation<?> operation : call.operations()) {
				timeOut(operation, now);
			}
			if (call.lastDeadline() - now <= 0) {
				end(call);
				suspectConnection(call, now);
			}
		}
		for (Lane lane : this.allLanes) {
			if (!lane.isIdle()) {
				busy = true;
				boolean any = false;
				for (Operation<?> operation : lane.waiting()) {
					any |= timeOut(operation, now);
				}
				if (any) {
					lane.dropDone();
				}
			}
		}
		for (Retry retry : this.retries) {
			busy = true;
			if (retry.due() - now <= 0 && this.retries.remove(retry)) {
				retry.action().run();
			}
		}
		return busy;
	}

	private boolean timeOut(Operation<?> operation, long now) {
		if (operation.deadline() - now > 0 || operation.isDone()) {
			return false;
		}
		operation.fail(this.transport.timedOut(!operation.withdraw()));
		return true;
	}

	private void suspectConnection(Call call, long now) {
		if (this.lastAnswer - call.sentAt() < 0) {
			logger.debug("No reply from Redis for {} ms", (now - this.lastAnswer) / 1_000_000);
			this.transport.suspect();
		}
	}

	/**
	 * Fails what is under way. Closing the transport is up to the owner.
	 */
	@Override
	public void close() {
		this.closed = true;
		LockSupport.unpark(this.watch);
		StoreException failure = StoreFailures.outcomeUnknown("The lock store is closed.", null);
		for (Call call : this.underWay) {
			failAll(call, failure);
		}
		for (Lane lane : this.allLanes) {
			lane.waiting().forEach((operation) -> operation.fail(failure));
		}
	}

	/**
	 * A call with its parameters. It is also the callback of the transport, so that a
	 * call allocates few objects.
	 */
	private final class Transmission extends Call
			implements BooleanSupplier, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> {

		private final List<byte[]> keys;

		private final List<byte[]> arguments;

		private volatile boolean withSource;

		Transmission(List<? extends Operation<?>> operations, Runnable whenEnded) {
			super(operations, System.nanoTime(), whenEnded);
			this.keys = new ArrayList<>(1 + operations.size());
			this.arguments = new ArrayList<>(3 + operations.size());
			operations.get(0).header(operations, this.keys, this.arguments);
			for (int i = 0; i < operations.size(); i++) {
				operations.get(i).body(this.keys, this.arguments);
			}
			Dispatcher.this.dialect.complete(script(), bucket(), this.keys);
		}

		@Override
		public boolean getAsBoolean() {
			return isOpen();
		}

		@Override
		public void accept(@Nullable List<byte[]> answer, @Nullable Throwable error) {
			completed(answer, error, null);
		}

		void completed(@Nullable List<byte[]> answer, @Nullable Throwable error,
				GrantsAwaitingReplicas.@Nullable Deferral grants) {
			if (answer != null) {
				received(this, answer, grants);
			}
			else {
				refused(this, (error != null) ? error : new IllegalStateException());
			}
		}

	}

	private record Retry(long due, Runnable action) {
	}

}
