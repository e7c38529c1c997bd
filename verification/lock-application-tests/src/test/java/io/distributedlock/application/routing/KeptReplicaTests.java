package io.distributedlock.application.routing;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A session that would keep its first connection, with read-only transactions that are
 * routed to a replica.
 */
@Tag("all")
class KeptReplicaTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(true, "--distributed-lock.transaction.release-idle-connection=true");
	}

	@Test
	@Tag("gate")
	void readOnlyTransactionUnderTheLockDoesNotSelectTheConnectionForWrites() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.service.locked(() -> {
			this.wallets.count();
			return depositWithRepository();
		});
		assertBalances(0, 110);
	}

}
