package io.distributedlock.sample.flashsale;

/**
 * A part of the stock of a sale, with a row and a lock of its own.
 *
 * @param number which part
 * @param stock items that are neither sold nor allotted
 * @param allotted whether instances have taken items in advance, which may come back
 */
record Shard(int number, int stock, boolean allotted) {

	/** Has all of the stock until the sale is split. */
	static final int FIRST = 0;

}
