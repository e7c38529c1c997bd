package io.distributedlock.sample.load;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import io.distributedlock.sample.load.Crowd.Click;
import io.distributedlock.sample.load.RunView.State;
import io.distributedlock.sample.shop.Product;
import org.jspecify.annotations.Nullable;

/**
 * One load run: takes down what the shop answers. Safe for use by many threads.
 */
final class LoadRun {

	private static final Outcome[] OUTCOMES = Outcome.values();

	// Longer than a sale takes; a shop that stays closed should not keep a run for ever.
	private static final Duration PATIENCE = Duration.ofMinutes(5);

	private static final Duration LOOK_AGAIN = Duration.ofMillis(50);

	private final String id;

	private final RunRequest request;

	private final AtomicReference<State> state = new AtomicReference<>(State.RUNNING);

	private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

	private final AtomicIntegerArray outcomes = new AtomicIntegerArray(OUTCOMES.length);

	private final AtomicInteger answered = new AtomicInteger();

	private final Crowd crowd;

	private final Latencies latencies = new Latencies();

	private final OrderCurve curve = new OrderCurve();

	private final long start = System.nanoTime();

	private volatile long lastAnswer = this.start;

	private volatile @Nullable Product finalProduct;

	private final CountDownLatch ended = new CountDownLatch(1);

	LoadRun(String id, RunRequest request) {
		this.id = id;
		this.request = request;
		this.crowd = new Crowd(request.users(), request.clicks(), PATIENCE);
	}

	String id() {
		return this.id;
	}

	RunRequest request() {
		return this.request;
	}

	/**
	 * Waits for the next click of a buyer.
	 * @return the click, or null if all buyers have gone or the run was stopped
	 * @throws InterruptedException if the thread is interrupted
	 */
	@Nullable Click nextClick() throws InterruptedException {
		Click click = null;
		while (click == null && isRunning() && this.crowd.view().done() < this.request.users()) {
			click = this.crowd.next(LOOK_AGAIN);
		}
		return click;
	}

	void answered(Click click, Outcome outcome, @Nullable Duration retryAfter, long nanos, String answer) {
		if (outcome == Outcome.FAILED) {
			this.failure.compareAndSet(null, answer);
		}
		if (outcome == Outcome.ORDERED) {
			this.curve.addOrder(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - this.start));
		}
		this.outcomes.incrementAndGet(outcome.ordinal());
		this.latencies.add(nanos);
		this.answered.incrementAndGet();
		this.lastAnswer = System.nanoTime();
		this.crowd.answered(click, outcome, retryAfter);
	}

	boolean isRunning() {
		return this.state.get() == State.RUNNING;
	}

	/** Takes no further requests; those under way have a short time to complete. */
	void cancel() {
		this.state.compareAndSet(State.RUNNING, State.CANCELLED);
	}

	void fail(String reason) {
		if (this.state.compareAndSet(State.RUNNING, State.FAILED)) {
			this.failure.set(reason);
		}
	}

	/**
	 * Says that no further answers come.
	 * @param product the product at the end, or null if it could not be read
	 */
	void end(@Nullable Product product) {
		this.finalProduct = product;
		boolean allFailed = count(Outcome.FAILED) == this.answered.get();
		this.state.compareAndSet(State.RUNNING, allFailed ? State.FAILED : State.DONE);
		this.ended.countDown();
	}

	int count(Outcome outcome) {
		return this.outcomes.get(outcome.ordinal());
	}

	boolean hasEnded() {
		return this.ended.getCount() == 0;
	}

	boolean awaitEnd(long millis) throws InterruptedException {
		return this.ended.await(millis, TimeUnit.MILLISECONDS);
	}

	/**
	 * Returns how the run stands.
	 * @param current reads the product as it is now; not asked after the end, since a
	 * later run may have begun
	 * @return the view
	 */
	RunView view(Supplier<@Nullable Product> current) {
		boolean ended = hasEnded();
		Product product = ended ? this.finalProduct : current.get();
		int done = this.answered.get();
		long elapsed = (ended ? this.lastAnswer : System.nanoTime()) - this.start;
		Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);
		for (Outcome outcome : OUTCOMES) {
			counts.put(outcome, count(outcome));
		}
		double perSecond = (elapsed > 0) ? Math.round(done * 10e9 / elapsed) / 10.0 : 0;
		return new RunView(this.id, ended ? this.state.get() : State.RUNNING, this.request, this.crowd.view(), done,
				counts, this.failure.get(), product, TimeUnit.NANOSECONDS.toMillis(elapsed), perSecond,
				this.latencies.percentiles(), !ended && this.state.get() == State.CANCELLED, this.curve.points());
	}

}
