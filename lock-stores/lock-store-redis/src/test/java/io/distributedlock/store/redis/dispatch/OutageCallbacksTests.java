package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests on which thread the result of an operation is delivered.
 */
class OutageCallbacksTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final RuntimeException failure = new IllegalStateException("Connection disconnected");

	private final CompletableFuture<String> operation = new CompletableFuture<>();

	@AutoClose
	private final OutageCallbacks callbacks = new OutageCallbacks();

	@Test
	void replyNeedsNoThreadSwitch() {
		CompletableFuture<Thread> thread = this.callbacks.resultOf(this.operation)
			.thenApply((reply) -> Thread.currentThread())
			.toCompletableFuture();
		this.operation.complete("Y");
		assertThat(thread).isCompletedWithValue(Thread.currentThread());
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 500, 5000 })
	void blockedCallbackDoesNotDelayTheThreadThatReportsFailures(int calls) {
		CompletableFuture<Void> mutex = new CompletableFuture<>();
		this.callbacks.execute(mutex::join);
		List<CompletableFuture<Throwable>> delivered = new ArrayList<>();
		Stream.generate(CompletableFuture<String>::new).limit(calls).forEach((each) -> {
			delivered.add(this.callbacks.resultOf(each).handle((reply, ex) -> ex).toCompletableFuture());
			each.completeExceptionally(this.failure);
		});
		assertThat(delivered).noneMatch(CompletableFuture::isDone);
		this.callbacks.close();
		mutex.complete(null);
		assertThat(delivered).allSatisfy((each) -> assertThat(each).succeedsWithin(TIMEOUT).isSameAs(this.failure));
	}

	@Test
	void failureIsDeliveredIfNoThreadCanStart() {
		try (OutageCallbacks withoutThreads = new OutageCallbacks((task) -> {
			throw new OutOfMemoryError("unable to create native thread");
		})) {
			CompletableFuture<String> result = withoutThreads.resultOf(this.operation).toCompletableFuture();
			this.operation.completeExceptionally(this.failure);
			assertThat(result).isCompletedExceptionally();
		}
	}

	@Test
	void failureAfterClosingIsDeliveredImmediately() {
		CompletableFuture<String> result = this.callbacks.resultOf(this.operation).toCompletableFuture();
		this.callbacks.close();
		this.operation.completeExceptionally(this.failure);
		assertThat(result).isCompletedExceptionally();
	}

}
