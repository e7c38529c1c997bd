package io.distributedlock.engine.gate;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;

import io.distributedlock.engine.store.LocalFallback;
import io.distributedlock.engine.time.TimerWheel;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * What the store gave to this JVM: an attempt id, a block of tokens and a deadline (rule
 * E1). It serves one hold after the other.
 * <p>
 * The deadline is read by anybody at any time. Two things may happen to it: a renewal
 * moves it, or somebody sees that it has passed. Both are a compare-and-set on the same
 * field, so that a late renewal cannot revive a lease that anybody has seen expired (rule
 * E6). The rest is guarded by the gate's mutex.
 */
class Grant extends TimerWheel.Entry {

	private static final AtomicLongFieldUpdater<Grant> DEADLINE = AtomicLongFieldUpdater.newUpdater(Grant.class,
			"deadline");

	private static final VarHandle SETTING_TTL = settingTtl();

	private static final long EXPIRED = Long.MIN_VALUE;

	private static final int MOST_DOUBLINGS = 10;

	final KeyGate gate;

	/** It is of this JVM only, since the store was out ({@link LocalFallback}). */
	final boolean local;

	// There is a grant for every lease that is held, so that it has no object for its
	// attempt, only what is in it.

	private final long attemptHigh;

	private final long attemptLow;

	private volatile long deadline;

	/** Who holds it now, null while it is handed on. Written under the gate's mutex. */
	volatile @Nullable Hold hold;

	/**
	 * A command that sets the ttl in the store is under way. There is never a second one,
	 * so that the last one answered is the last one executed (rule E18).
	 */
	private volatile boolean settingTtl;

	/** It was given back or lost. Written under the gate's mutex. */
	volatile boolean ended;

	/** When the watchdog should renew next. */
	volatile long renewDue;

	/**
	 * The shortest ttl of all commands that set it and got no answer. Such a command may
	 * still be executed after later ones, and leaves no less than this. Written by who
	 * has the {@linkplain #beginTtlCommand() right} to send such a command.
	 */
	private volatile long doubt = Long.MAX_VALUE;

	/** What the store was last told; a hold with another ttl has to tell it first. */
	volatile long ttl;

	/** The longest ttl that was sent. A store does not shorten it on request. */
	volatile long longestTtl;

	/** The end of the period that {@link PeriodStorage} has stored, or 0. */
	volatile long periodEnd;

	/** A commit that keeps the key has passed its checks. */
	volatile boolean mayHaveCommitted;

	// Guarded by the gate's mutex from here on.

	private boolean watched;

	/** The tokens that are left, null if there are none. */
	private @Nullable Tokens tokens;

	/** When the store last said that nobody else waits. */
	long turnStart;

	/** For how long after {@link #turnStart} newly arriving callers are served. */
	long slice;

	/** The store has said that somebody else waits. */
	boolean yield;

	/** The next block is being asked for. */
	boolean extending;

	/** How often the store has said so far that nobody else waits. */
	private byte undisturbed;

	Grant(KeyGate gate, AttemptId attempt, long ttl, long deadline, long firstToken, int tokens, long turnStart) {
		this.gate = gate;
		this.attemptHigh = attempt.high();
		this.attemptLow = attempt.low();
		this.ttl = ttl;
		this.longestTtl = ttl;
		this.deadline = deadline;
		this.local = firstToken == LocalFallback.LOCAL.firstToken();
		addTokens(firstToken, tokens);
		this.turnStart = turnStart;
	}

	AttemptId attempt() {
		return new AttemptId(this.attemptHigh, this.attemptLow);
	}

	private static VarHandle settingTtl() {
		try {
			return MethodHandles.lookup().findVarHandle(Grant.class, "settingTtl", boolean.class);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/**
	 * Takes the right to send a command that sets the ttl in the store (rule E18). Who
	 * has it {@linkplain #sendingTtlCommand says} what the command asks for before it is
	 * sent, and gives the right back with
	 * {@linkplain #endTtlCommand(Outcome, long, long, long) what became of it}.
	 * @return false if such a command is under way
	 */
	boolean beginTtlCommand() {
		return SETTING_TTL.compareAndSet(this, false, true);
	}

	/**
	 * The command is about to be sent. A custom store may shorten the ttl, so from now on
	 * nobody may rely on more than what it leaves.
	 */
	void sendingTtlCommand(long ttl, long sentAt) {
		this.longestTtl = Math.max(this.longestTtl, ttl);
		DEADLINE.accumulateAndGet(this, CommandResult.deadline(sentAt, ttl), Math::min);
	}

	/**
	 * The command has ended.
	 * @return true if the store keeps the grant for the new ttl, and the answer did not
	 * come after the deadline, when it revives nothing
	 */
	boolean endTtlCommand(Outcome outcome, long ttl, long sentAt, long now) {
		boolean prolonged = outcome == Outcome.CONFIRMED && confirmed(ttl, sentAt, now);
		if (outcome == Outcome.UNKNOWN) {
			unanswered(ttl);
		}
		endTtlCommand();
		return prolonged;
	}

	boolean endTtlCommand(CommandResult<?> result, long now) {
		return endTtlCommand(Outcome.of(result.reply(), result.failure()), result.ttl(), result.sentAt(), now);
	}

	/**
	 * The store keeps the grant for the new ttl. For who keeps the right.
	 * @return false if the answer came after the deadline
	 */
	boolean confirmed(long ttl, long sentAt, long now) {
		this.ttl = ttl;
		return prolong(now, CommandResult.deadline(sentAt, certain(ttl)));
	}

	/**
	 * Gives the right back: nothing is under way, and the deadline says so already. A
	 * command with a shorter ttl must not be sent between the two.
	 */
	void endTtlCommand() {
		this.settingTtl = false;
	}

	/**
	 * A command that sets the ttl may have been executed, or will be. For who keeps the
	 * right to send the next one.
	 */
	void unanswered(long ttl) {
		this.doubt = Math.min(this.doubt, ttl);
	}

	/**
	 * The grant takes the place of another one: commands without an answer that were sent
	 * for that one may be executed for this one.
	 */
	void inheritDoubt(Grant former) {
		this.doubt = Math.min(this.doubt, former.doubt);
	}

	/**
	 * Returns for how long the store is certain to keep the grant from when it was sent a
	 * command that it has confirmed.
	 * @param ttl what the command asked for
	 */
	long certain(long ttl) {
		return Math.min(ttl, this.doubt);
	}

	/**
	 * Returns the ttl that a renewal sent now has to ask for.
	 * @param hold on whose behalf it is sent
	 */
	long renewalTtl(Hold hold, long now) {
		return hold.renewalTtl(now);
	}

	/**
	 * Tells whether the deadline lies ahead. Once this was false it stays false.
	 */
	boolean isAlive(long now) {
		while (true) {
			long current = this.deadline;
			if (now < current) {
				return true;
			}
			if (current == EXPIRED || DEADLINE.compareAndSet(this, current, EXPIRED)) {
				return false;
			}
		}
	}

	/**
	 * Moves the deadline to a later moment.
	 * @return false if it has passed, so that the renewal comes too late
	 */
	private boolean prolong(long now, long newDeadline) {
		while (true) {
			long current = this.deadline;
			if (!isAlive(now)) {
				return false;
			}
			if (newDeadline <= current || DEADLINE.compareAndSet(this, current, newDeadline)) {
				return true;
			}
		}
	}

	/**
	 * Returns the time to the deadline, zero if it has passed.
	 */
	long remaining(long now) {
		long current = this.deadline;
		return (current > now) ? current - now : 0;
	}

	/**
	 * Returns when the deadline is; in the past if it has been seen to pass.
	 */
	long deadline() {
		return this.deadline;
	}

	void expire() {
		this.deadline = EXPIRED;
	}

	/**
	 * Registers this grant with the watchdog, unless it is registered already.
	 */
	void startWatch() {
		if (!this.watched) {
			this.watched = true;
			this.gate.context().watchdog().add(this);
		}
	}

	boolean hasToken() {
		return this.tokens != null;
	}

	/** The store has said that nobody else waits. */
	void undisturbed() {
		this.undisturbed = (byte) Math.min(this.undisturbed + 1, MOST_DOUBLINGS);
	}

	/**
	 * Returns how many tokens the next block should have: twice as many each time that
	 * nobody else waited, up to a limit (rule E8).
	 * @param first size of the first such block
	 * @param most no more than this, unless the first one has more
	 */
	int nextBlock(int first, int most) {
		return Math.max(first, Math.min(most, first << this.undisturbed));
	}

	/**
	 * Tells whether at most half of the tokens are left, which is the time to ask for
	 * more.
	 */
	boolean isHalfUsed() {
		Tokens block = this.tokens;
		return block == null || (block.further == null && block.left <= block.size / 2);
	}

	long takeToken() {
		Tokens block = Objects.requireNonNull(this.tokens, "tokens");
		if (--block.left == 0) {
			this.tokens = block.further;
		}
		return block.next++;
	}

	void addTokens(long firstToken, int count) {
		if (count == 0) {
			return;
		}
		Tokens block = new Tokens(firstToken, count);
		if (this.tokens == null) {
			this.tokens = block;
		}
		else {
			this.tokens.further = block;
		}
	}

	/**
	 * What became of a command that sets the ttl.
	 */
	enum Outcome {

		/** The store keeps the grant for that ttl. */
		CONFIRMED,

		/** It was not executed, and will not be. */
		WITHOUT_EFFECT,

		/** It may have been executed, or will be. */
		UNKNOWN;

		/**
		 * Of a renewal or an extension.
		 * @param reply the answer, null if there was none
		 * @param silence why there was none, null if that is not known
		 */
		static Outcome of(@Nullable Object reply, @Nullable StoreException silence) {
			return switch (reply) {
				case null -> (silence == null || silence.mayHaveExecuted()) ? UNKNOWN : WITHOUT_EFFECT;
				case RenewReply renewal -> ofRenewal(renewal);
				default -> ofExtension((ExtendReply) reply);
			};
		}

		private static Outcome ofRenewal(RenewReply reply) {
			return switch (reply) {
				case RenewReply.Renewed _ -> CONFIRMED;
				case RenewReply.NotOwner _ -> WITHOUT_EFFECT;
				case RenewReply.Failed failed -> of(null, failed.cause());
			};
		}

		private static Outcome ofExtension(ExtendReply reply) {
			return switch (reply) {
				case ExtendReply.Extended _ -> CONFIRMED;
				case ExtendReply.Yield _, ExtendReply.NotOwner _ -> WITHOUT_EFFECT;
			};
		}

	}

	/**
	 * A block of tokens that follow each other.
	 */
	private static final class Tokens {

		private final int size;

		private long next;

		private int left;

		private @Nullable Tokens further;

		Tokens(long first, int count) {
			this.next = first;
			this.left = count;
			this.size = count;
		}

	}

}
