package io.distributedlock.sample.proof;

import java.sql.SQLException;
import java.util.List;

/**
 * Puts one system to the test.
 */
interface Proof {

	String UNLOCKED = "unlocked";

	String name();

	/** How many items, orders or requests there are unless the caller says so. */
	default int defaultSize() {
		return 1000;
	}

	default List<String> variants() {
		return List.of(UNLOCKED, "locked");
	}

	Finding run(Trial trial) throws InterruptedException, SQLException;

}
