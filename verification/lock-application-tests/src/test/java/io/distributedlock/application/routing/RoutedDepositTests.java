package io.distributedlock.application.routing;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A deposit reaches the selected database and is added to the balance there.
 */
@Tag("gate")
class RoutedDepositTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(true);
	}

	@Test
	void depositIsAddedToTheBalanceInTheSelectedDatabase() {
		this.service.locked(() -> write(Database.SELECTED, this::deposit));
		assertBalances(0, 110);
	}

	@Test
	void keyMayBeSetInsideTheTransaction() {
		this.service.routedInsideTheTransaction(this::deposit);
		assertBalances(0, 110);
	}

}
