package io.distributedlock.store.zookeeper.node;

import io.distributedlock.spi.AttemptId;

/**
 * The stamp of a kept lock or share, {@code ID@START}. START is the time at which the
 * window was written, in milliseconds by the clock of the ZooKeeper leader. The writer
 * stores 0, and readers replace it with the modification time of the node, so that it
 * survives later changes of the record. Released versions write only an ID, and treat the
 * whole stamp as an opaque string.
 */
public final class WindowStamp {

	private static final String JUST_WRITTEN = "@0";

	private WindowStamp() {
	}

	static String create() {
		return AttemptId.random() + JUST_WRITTEN;
	}

	static String filled(String stamp, long modified) {
		return stamp.endsWith(JUST_WRITTEN) ? id(stamp) + '@' + modified : stamp;
	}

	/** Returns the part of a stamp that never changes. */
	public static String id(String stamp) {
		int separator = stamp.indexOf('@');
		return (separator < 0) ? stamp : stamp.substring(0, separator);
	}

	/**
	 * Returns a time that is not before the start of the window.
	 * @param modified when the record was last written
	 */
	public static long start(String stamp, long modified) {
		int separator = stamp.indexOf('@');
		try {
			return (separator < 0) ? modified : Long.parseLong(stamp.substring(separator + 1));
		}
		catch (NumberFormatException ex) {
			throw NodeText.foreign(ex);
		}
	}

}
