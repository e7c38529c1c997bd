package io.distributedlock.application.examples;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Concurrent callers of an example.
 */
final class Callers {

	private static final int THREADS = 8;

	private Callers() {
	}

	/**
	 * Makes the calls and returns their results. The first two calls run alone, so that
	 * two instances can initialize without causing other callers to time out.
	 */
	static <T> List<T> run(int calls, IntFunction<T> call) {
		ExecutorService threads = Executors.newFixedThreadPool(THREADS);
		try {
			List<CompletableFuture<T>> results = IntStream.range(0, calls)
				.mapToObj((index) -> (index < 2) ? CompletableFuture.completedFuture(call.apply(index))
						: CompletableFuture.supplyAsync(() -> call.apply(index), threads))
				.toList();
			return results.stream().map(CompletableFuture::join).toList();
		}
		finally {
			threads.shutdownNow();
		}
	}

}
