package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.PendingCommand;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.WindowLeases;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.ShareRecord;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;

/**
 * One command under way: a number of requests, each of which depends on the answer to the
 * one before. It ends with a result, a {@link StoreException}, or its timeout.
 *
 * @param <R> type of the result
 */
public abstract class Operation<R> extends PendingCommand<R> {

	final Context context;

	final LockKey key;

	private volatile boolean usesWindowLease;

	Operation(Context context, LockKey key, Duration timeout) {
		super(System.nanoTime() + timeout.toNanos());
		this.context = context;
		this.key = key;
	}

	public Operation<R> start() {
		this.context.deadlines().add(this);
		attempt(this::step);
		return this;
	}

	/**
	 * Does the next step from what is known.
	 */
	abstract void step();

	ByteSequence record() {
		return this.context.layout().record(this.key.id());
	}

	ByteSequence queue() {
		return this.context.layout().queue(this.key.id());
	}

	ByteSequence ownEntry() {
		return this.context.layout().entry(this.key.id(), this.context.instance());
	}

	/**
	 * Returns the time that is left for what this operation leaves to another one.
	 */
	final Duration timeLeft() {
		return Duration.ofNanos(Math.max(0, deadline() - System.nanoTime()));
	}

	/**
	 * Runs a part of the operation, unless it has ended.
	 */
	final void attempt(Runnable part) {
		if (isDone()) {
			return;
		}
		try {
			part.run();
		}
		catch (StoreException ex) {
			fail(ex);
		}
		catch (RuntimeException ex) {
			fail(StoreFailures.outcomeUnknown("The etcd lock store failed unexpectedly: " + ex, ex));
		}
	}

	/**
	 * A request of this operation failed.
	 */
	void failed(StoreException failure) {
		fail(failure);
	}

	/**
	 * Makes a request of this operation.
	 */
	final Request request(Consumer<Request.Answer> onAnswer) {
		return new Request(this, (answer) -> attempt(() -> onAnswer.accept(answer)), (failure) -> {
			if (this.usesWindowLease) {
				this.context.windows().leases().writeFailed(failure);
			}
			failed(failure);
		});
	}

	final void submit(Request next) {
		// An earlier request has ended, and has marked any effect that it had.
		markUnsent();
		this.context.transactions().submit(next);
	}

	/**
	 * Starts another operation, and continues with its result. The other operation can
	 * write at any time, so a timeout of this one no longer means that nothing was sent.
	 */
	final <T> void delegate(Operation<T> other, Consumer<T> next) {
		if (!markSent()) {
			return;
		}
		other.start().whenComplete((result, failure) -> attempt(() -> {
			if (failure != null) {
				throw this.context.errors().translate(failure);
			}
			markPossiblyExecuted();
			next.accept(result);
		}));
	}

	/**
	 * Goes on with a session that lives for a time from now.
	 */
	final void withSession(Duration time, Consumer<Session> next) {
		this.context.sessions().use(this::attempt, time, next);
	}

	/**
	 * Continues with a lease for a window that starts now.
	 */
	final void withWindowLease(Duration window, Consumer<WindowLeases.Placement> next) {
		this.usesWindowLease = true;
		after(this.context.windows().leases().place(window), next);
	}

	/**
	 * Continues when it is known how long the windows of a lock last.
	 */
	final void withWindowEnds(LockView lock, List<ShareRecord> shares, Runnable next) {
		KeptWindows windows = this.context.windows();
		List<Long> unknown = windows.unknownLeases(lock, shares);
		if (unknown.isEmpty()) {
			next.run();
			return;
		}
		after(CompletableFuture
			.allOf(unknown.stream().map(windows.leases()::query).toArray(CompletableFuture<?>[]::new)),
				(known) -> next.run());
	}

	final void read(Consumer<TxnResponse> next, Op... reads) {
		after(this.context.transactions().read(reads), next);
	}

	/**
	 * Continues after a call that does not change the lock.
	 */
	private <T> void after(CompletableFuture<T> call, Consumer<T> next) {
		call.whenComplete((answer, failure) -> attempt(() -> {
			if (failure != null) {
				throw this.context.errors().translateRead(failure);
			}
			next.accept(answer);
		}));
	}

	/**
	 * Reads the lock's record and the first of its queue.
	 */
	final void readLock(Consumer<LockView> next) {
		read((answer) -> next.accept(LockView.of(answer.getGetResponses().get(0), answer.getGetResponses().get(1))),
				Op.get(record(), GetOption.DEFAULT), LockView.readFirst(queue()));
	}

}
