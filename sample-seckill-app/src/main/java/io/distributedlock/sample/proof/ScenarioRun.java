package io.distributedlock.sample.proof;

import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

import io.distributedlock.sample.proof.ProofRunner.Report;
import io.distributedlock.sample.shop.Product;
import org.jspecify.annotations.Nullable;

/**
 * The progress and the results of one run of a scenario. Only the thread of that run
 * changes it, and other threads read immutable snapshots.
 */
final class ScenarioRun {

	private volatile View view = new View(State.RUNNING, List.of(), 0, null);

	private volatile IntSupplier progress = () -> 0;

	void track(IntSupplier progress) {
		this.progress = progress;
	}

	void add(Result result) {
		track(() -> 0);
		List<Result> results = Stream.concat(this.view.results().stream(), Stream.of(result)).toList();
		this.view = new View(State.RUNNING, results, 0, null);
	}

	void end(@Nullable String failure) {
		track(() -> 0);
		this.view = new View((failure != null) ? State.FAILED : State.DONE, this.view.results(), 0, failure);
	}

	View view() {
		View latest = this.view;
		return new View(latest.state(), latest.results(), this.progress.getAsInt(), latest.failure());
	}

	enum State {

		RUNNING, DONE, FAILED

	}

	/**
	 * A snapshot of the run.
	 *
	 * @param state whether it is running
	 * @param results the results of the completed variants
	 * @param progress the orders or requests of the running variant
	 * @param failure why the run ended early
	 */
	record View(State state, List<Result> results, int progress, @Nullable String failure) {
	}

	/** The result of one variant. */
	sealed interface Result {

	}

	record SaleResult(Product sale) implements Result {
	}

	record ProofResult(Report report) implements Result {
	}

}
