package io.distributedlock.sample.load;

import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;

import io.distributedlock.sample.load.RunView.State;
import io.distributedlock.sample.run.CurrentRun.Claim;
import io.distributedlock.sample.shop.Problems;
import io.distributedlock.sample.shop.Product;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Component;

/**
 * The sale on the page's first tab, which is a load test with fixed settings.
 */
@Component
public class StartSale {

	private static final int STOCK = 100;

	private static final int BUYERS = 400;

	private static final int CONCURRENCY = 64;

	private static final int CLICKS = 2;

	private static final long PROGRESS_INTERVAL_MILLIS = 100;

	private final LoadRunner runner;

	StartSale(LoadRunner runner) {
		this.runner = runner;
	}

	/**
	 * Runs the sale, and waits for its end.
	 * @param progress receives the number of orders so far
	 * @throws InterruptedException if the thread is interrupted
	 * @throws IncompleteException if the sale allows no verdict about the lock
	 */
	public Product run(Claim claim, boolean lock, List<URI> instances, IntConsumer progress)
			throws InterruptedException {
		RunRequest request = new RunRequest("42", STOCK, BUYERS, CONCURRENCY, lock, CLICKS, instances);
		LoadRun run = this.runner.start(request, claim, () -> {
		});
		// A load test ends when its buyers give up or its claim is lost.
		while (!run.awaitEnd(PROGRESS_INTERVAL_MILLIS)) {
			progress.accept(run.count(Outcome.ORDERED));
		}
		return result(this.runner.view(run));
	}

	private static Product result(RunView view) {
		if (view.state() == State.CANCELLED) {
			throw new IncompleteException("The sale was stopped.");
		}
		Product product = view.product();
		if (product == null) {
			throw new IncompleteException(Problems.NO_DATABASE);
		}
		boolean unserved = view.buyers().failed() + view.buyers().gaveUp() > 0;
		if (view.state() == State.FAILED || (unserved && product.orders() < STOCK)) {
			throw new IncompleteException(
					"The sale did not complete. " + Objects.toString(view.failure(), "Buyers could not be served."));
		}
		return product;
	}

	/** Returns the id of the latest load test on this instance, which may be a sale. */
	public @Nullable String latestTest() {
		return this.runner.recent().stream().findFirst().map(LoadRun::id).orElse(null);
	}

	/** Thrown if a sale was stopped or could not serve its buyers. */
	public static final class IncompleteException extends RuntimeException {

		private static final long serialVersionUID = 1L;

		IncompleteException(String message) {
			super(message);
		}

	}

}
