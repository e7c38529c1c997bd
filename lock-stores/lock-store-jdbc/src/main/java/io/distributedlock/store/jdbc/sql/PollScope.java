package io.distributedlock.store.jdbc.sql;

/**
 * What an instance may be waiting for. Each constant includes the previous ones, and adds
 * a part to the query that polls for them.
 */
public enum PollScope {

	/** Exclusive locks that are not fair. */
	EXCLUSIVE,

	/** Read locks and permits. */
	SHARES,

	/** Fair locks. */
	FAIR

}
