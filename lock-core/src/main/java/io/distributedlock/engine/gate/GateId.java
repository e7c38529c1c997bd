package io.distributedlock.engine.gate;

import io.distributedlock.LockKey;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.spi.Share;

/**
 * In which way callers want a key, if not alone and in no strict order. Each way has a
 * gate of its own.
 *
 * @param kind how the lock is taken
 * @param ttl the ttl of readers that share one grant, else zero
 * @param keyId which lock
 */
record GateId(Kind kind, long ttl, String keyId) {

	enum Kind {

		/** Alone, in strict order. */
		STRICT_ORDER,

		/** Readers that are renewed and share one grant. */
		READERS,

		/** Readers of whom each has a grant of its own, since it ends by itself. */
		SINGLE_READER,

		/** Holders of permits that can be passed on locally. */
		PERMITS,

		/** Holders of permits that only the store assigns. */
		FAIR_PERMITS,

		/** Parallel calls that re-enter a hold one at a time. */
		NESTED

	}

	static GateId of(LockKey key, Profile profile) {
		if (profile.reads()) {
			return profile.renew() ? new GateId(Kind.READERS, profile.ttl(), key.id())
					: new GateId(Kind.SINGLE_READER, 0, key.id());
		}
		if (profile.permits() > 1) {
			return new GateId(profile.fair() ? Kind.FAIR_PERMITS : Kind.PERMITS, 0, key.id());
		}
		return new GateId(Kind.STRICT_ORDER, 0, key.id());
	}

	static GateId nested(LockKey key) {
		return new GateId(Kind.NESTED, 0, key.id());
	}

	KeyGate newGate(StoreGates gates, LockKey key) {
		return switch (this.kind) {
			case READERS -> new ReaderGate(gates, key, this);
			case NESTED -> new NestedGate(gates, key, this);
			case STRICT_ORDER, SINGLE_READER, PERMITS, FAIR_PERMITS -> new CallerGate(gates, key, this);
		};
	}

	boolean isShared() {
		return this.kind != Kind.STRICT_ORDER;
	}

	Share share(Profile profile) {
		return (this.kind == Kind.PERMITS || this.kind == Kind.FAIR_PERMITS) ? new Share.Permits(profile.permits())
				: Share.READERS;
	}

}
