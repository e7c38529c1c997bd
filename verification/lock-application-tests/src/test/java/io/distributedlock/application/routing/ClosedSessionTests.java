package io.distributedlock.application.routing;

import java.lang.ref.WeakReference;
import java.time.Duration;

import org.awaitility.Awaitility;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the library retains no session after its request.
 */
@Tag("all")
class ClosedSessionTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(Source.LAZY_KEY, false);
	}

	@Test
	void closedSessionIsCollected() {
		copyWalletToSelected();
		WeakReference<?> session = new WeakReference<>(
				this.entities.unwrap(SessionImplementor.class).getJdbcCoordinator());
		this.service.routedOutsideTheLock(this::deposit);
		assertBalances(0, 10);
		closeSession();
		openSession();
		Awaitility.await().atMost(Duration.ofSeconds(10)).until(() -> {
			System.gc();
			return session.get() == null;
		});
	}

}
