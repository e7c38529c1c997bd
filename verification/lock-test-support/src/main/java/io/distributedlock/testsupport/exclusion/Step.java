package io.distributedlock.testsupport.exclusion;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.SharedLockStore;

/**
 * A command of a holder.
 *
 * @param kind the kind of the lock
 * @param command the command
 * @param longer whether the command requests a longer ttl than the acquisition did
 */
public record Step(Kind kind, Command command, boolean longer) {

	/**
	 * Returns the steps that set a new deadline.
	 */
	public static List<Step> prolonging() {
		List<Step> steps = new ArrayList<>();
		for (boolean longer : List.of(false, true)) {
			for (Command command : List.of(Command.ACQUIRE, Command.RENEW, Command.EXTEND)) {
				steps.add(new Step(Kind.EXCLUSIVE, command, longer));
				steps.add(new Step(Kind.PERMIT, command, longer));
			}
			steps.add(new Step(Kind.FAIR, Command.ACQUIRE, longer));
			steps.add(new Step(Kind.EXCLUSIVE, Command.HAND_OVER, longer));
			steps.add(new Step(Kind.FAIR, Command.HAND_OVER, longer));
		}
		return steps;
	}

	/**
	 * Returns the steps that end a lock.
	 */
	public static List<Step> ending() {
		return Stream.of(Kind.EXCLUSIVE, Kind.FAIR, Kind.PERMIT)
			.flatMap((kind) -> Stream.of(Command.RELEASE, Command.KEEP, Command.ABANDON)
				.map((command) -> new Step(kind, command, false)))
			.toList();
	}

	/**
	 * Acquires a lock for this step, and sets the ttl that the step requests.
	 */
	public Caller holder(SharedLockStore store, LockKey key, Duration ttl) {
		Caller holder = new Caller(store, key, this.kind, ttl).acquired();
		if (this.kind == Kind.FAIR && this.command == Command.HAND_OVER) {
			holder.enqueueSuccessor();
		}
		return holder.withTtl(this.longer ? ttl.plus(ttl.dividedBy(2)) : ttl);
	}

}
