package io.distributedlock.engine.acquire;

import java.util.Comparator;

import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.settings.Profile;

/**
 * One of several locks that are asked for together.
 *
 * @param gates where it is
 * @param request what is asked for
 * @param profile its resolved settings
 */
public record Target(StoreGates gates, LockRequest request, Profile profile) {

	/** The same for all callers of all JVMs, so that they cannot wait for each other. */
	static final Comparator<Target> ORDER = Comparator.comparing((Target target) -> target.gates.name())
		.thenComparing((target) -> target.key().id());

	LockKey key() {
		return this.request.key();
	}

	boolean isDuplicateCheck() {
		return this.request.isDuplicateCheck();
	}

	boolean isSameLock(Target other) {
		return this.gates == other.gates && key().equals(other.key());
	}

	Target withWait(long nanos) {
		return new Target(this.gates, this.request, new Profile(this.profile.terms(), nanos, this.profile.reads(),
				this.profile.fair(), this.profile.permits(), this.profile.sheds() && nanos > 0));
	}

}
