package io.distributedlock.spi.internal;

import org.jspecify.annotations.Nullable;

/** A store that can query Redis Sentinels for its primary. */
public interface SentinelStore {

	/** Describes a disagreement of the Sentinels and its remedy, or returns null. */
	@Nullable String disagreement();

}
