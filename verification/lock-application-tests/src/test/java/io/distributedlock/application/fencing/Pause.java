package io.distributedlock.application.fencing;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockException;

/**
 * A holder is paused at some moment, until another one, who has got the lock meanwhile,
 * has come to some moment of its own. Either may have to wait for the other in the
 * database: then both go on.
 */
final class Pause {

	/**
	 * Moments that each way to sell has at least: three statements, commit, and after.
	 */
	static final int MOMENTS = 5;

	private static final long BLOCKED_MS = 100;

	private static final long PATIENCE_MS = 30_000;

	private final Shop shop;

	private final long productId;

	private final int moment;

	private final int momentOfNext;

	private final CountDownLatch paused = new CountDownLatch(1);

	private final CountDownLatch nextEntered = new CountDownLatch(1);

	private final CountDownLatch nextReached = new CountDownLatch(1);

	private final CountDownLatch ended = new CountDownLatch(1);

	Pause(Shop shop, long productId, int moment, int momentOfNext) {
		this.shop = shop;
		this.productId = productId;
		this.moment = moment;
		this.momentOfNext = momentOfNext;
	}

	List<Future<?>> begin(ExecutorService threads) {
		return List.of(threads.submit(this::late), threads.submit(this::next));
	}

	private void late() {
		buy(this.shop, this.productId, (now) -> {
			if (now == this.moment) {
				this.paused.countDown();
				await(this.nextEntered, PATIENCE_MS);
				await(this.nextReached, BLOCKED_MS);
			}
		});
		this.paused.countDown();
		this.ended.countDown();
	}

	private void next() {
		await(this.paused, PATIENCE_MS);
		buy(this.shop, this.productId, (now) -> {
			this.nextEntered.countDown();
			if (now == this.momentOfNext) {
				this.nextReached.countDown();
				await(this.ended, BLOCKED_MS);
			}
		});
		this.nextEntered.countDown();
		this.nextReached.countDown();
	}

	/**
	 * Buys one unit, or is told that it is too late.
	 * @param moments called at each moment of the talk with the database
	 */
	static void buy(Shop shop, long productId, Moments.Listener moments) {
		Moments.listen(moments, () -> {
			try {
				shop.sell(productId);
			}
			catch (StaleLockException | LockException ex) {
				// Whether it was sold, the database knows.
			}
		});
	}

	private static void await(CountDownLatch latch, long milliseconds) {
		try {
			latch.await(milliseconds, TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
