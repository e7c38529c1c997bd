package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.PrimarySource.Term;
import io.distributedlock.store.redis.client.RedisTransport.ReplicatedAnswer;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the primary of one term. A reply that arrives after the term has
 * ended is replaced by an error with an unknown outcome, because the next primary may or
 * may not have what the command wrote.
 *
 * @param transport the connections
 * @param term the term
 * @param source knows the current term
 */
record PrimaryRoute(RedisTransport transport, Term term, PrimarySource source) {

	/**
	 * Tells whether the server is the primary, and is not being replaced.
	 */
	boolean isUsable() {
		return this.source.current() == this.term && !this.term.paused();
	}

	BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> guard(
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		if (isPermanent()) {
			return answer;
		}
		return (reply, error) -> {
			if (isUsable()) {
				answer.accept(reply, error);
			}
			else {
				answer.accept(null, termEnded());
			}
		};
	}

	ReplicatedAnswer guard(ReplicatedAnswer answer) {
		return isPermanent() ? answer : new GuardedAnswer(this, answer);
	}

	/** The term of {@link PrimarySource#configured()} never ends, and needs no guard. */
	private boolean isPermanent() {
		return this.term.primary() == null;
	}

	StoreException timedOut(boolean sent) {
		return isUsable() ? this.transport.timedOut(sent)
				: StoreFailures.noReply("The command timed out during a Sentinel failover, before the new primary was"
						+ " available. The error is temporary; retry. [server " + this.transport.address() + "]", sent,
						null);
	}

	private StoreException termEnded() {
		return StoreFailures
			.outcomeUnknownRetryable("A Sentinel failover began while the command was running on " + this.term.primary()
					+ ", so the reply of that server was discarded. The error is temporary; retry. [server "
					+ this.transport.address() + "]", null);
	}

	private record GuardedAnswer(PrimaryRoute route, ReplicatedAnswer answer) implements ReplicatedAnswer {

		@Override
		public boolean wanted() {
			return this.answer.wanted();
		}

		@Override
		public int demanded() {
			return this.answer.demanded();
		}

		@Override
		public long waitUntil() {
			return this.answer.waitUntil();
		}

		@Override
		public Duration patience() {
			return this.answer.patience();
		}

		@Override
		public long deadline() {
			return this.answer.deadline();
		}

		@Override
		public void script(@Nullable List<byte[]> reply, @Nullable Throwable error) {
			this.route.guard(this.answer::script).accept(reply, error);
		}

		@Override
		public void replicas(int acknowledged) {
			if (this.route.isUsable()) {
				this.answer.replicas(acknowledged);
			}
			else {
				this.answer.unknown(this.route.termEnded());
			}
		}

		@Override
		public void unknown(Throwable error) {
			this.answer.unknown(this.route.isUsable() ? error : this.route.termEnded());
		}

	}

}
