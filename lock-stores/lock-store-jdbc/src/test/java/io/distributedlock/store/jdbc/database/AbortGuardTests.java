package io.distributedlock.store.jdbc.database;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@link AbortGuard}.
 */
class AbortGuardTests {

	@Test
	void returnWaitsForARunningAbortAndPreventsLaterOnes() throws InterruptedException {
		AtomicInteger aborts = new AtomicInteger();
		CompletableFuture<Void> mayFinish = new CompletableFuture<>();
		AbortGuard guard = new AbortGuard(() -> {
			aborts.incrementAndGet();
			mayFinish.join();
		});
		Thread returning = new Thread(guard::beforeReturn);
		try {
			new Thread(guard::abort).start();
			await().until(() -> aborts.get() == 1);
			returning.start();
			await().until(() -> returning.getState() == Thread.State.WAITING);
		}
		finally {
			mayFinish.complete(null);
		}
		returning.join();
		guard.abort();
		assertThat(aborts).hasValue(1);
	}

}
