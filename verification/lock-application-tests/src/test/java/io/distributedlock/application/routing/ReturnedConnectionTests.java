package io.distributedlock.application.routing;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A session that would keep its first connection, which is the default of Spring.
 */
@Tag("all")
class ReturnedConnectionTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(false, "--distributed-lock.transaction.release-idle-connection=true");
	}

	@Test
	void firstTransactionUnderTheLockSelectsTheDatabase() {
		this.service.routedInsideTheLock(this::deposit);
		assertBalances(0, 110);
	}

}
