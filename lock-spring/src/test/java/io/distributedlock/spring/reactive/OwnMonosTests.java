package io.distributedlock.spring.reactive;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockOwner;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.transaction.reactive.TransactionContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Advice subscribes and gives up, and work ends, in orders that seeds choose.
 */
class OwnMonosTests {

	@Test
	void inAnyOrderOfEventsOneWorkRunsAtATimeAndTheLockKnowsOfIt() {
		long first = Seeds.fixed(0);
		for (int i = 0; i < 2000; i++) {
			new Episode(first + i).play();
		}
	}

	private static final class Episode {

		private final OwnMonos monos = new OwnMonos(new ReactiveWork(LockOwner.create("test"), Context.empty()));

		private final List<Attempt> attempts = new ArrayList<>();

		private final Random random;

		private final String name;

		Episode(long seed) {
			this.random = new Random(seed);
			this.name = "seed " + seed;
		}

		void play() {
			for (int step = 0; step < 12; step++) {
				int event = this.attempts.isEmpty() ? 0 : this.random.nextInt(3);
				if (event == 0) {
					this.attempts.add(new Attempt(this.monos, this.random.nextInt(4) == 0));
				}
				else if (event == 1) {
					this.attempts.get(this.random.nextInt(this.attempts.size())).giveUp();
				}
				else {
					running().forEach((attempt) -> attempt.end(this.random.nextBoolean()));
				}
				check();
			}
			AtomicBoolean over = new AtomicBoolean();
			this.monos.whenOver(() -> over.set(true));
			while (!running().isEmpty()) {
				assertThat(over).as("over while work runs, %s", this.name).isFalse();
				running().get(0).end(true);
				check();
			}
			assertThat(over).as("over in the end, %s", this.name).isTrue();
			assertThat(this.attempts).as("all are answered, %s", this.name)
				.allMatch((attempt) -> attempt.answer.isDone());
		}

		private void check() {
			assertThat(running()).as("work that runs, %s", this.name).hasSizeLessThan(2);
			assertThat(this.attempts).as("begun after it was given up, %s", this.name)
				.noneMatch((attempt) -> attempt.begun && attempt.givenUpUnbegun)
				.as("cancelled, %s", this.name)
				.allMatch((attempt) -> attempt.cancelled == (attempt.inTransaction && attempt.givenUpRunning));
			assertThat(this.monos.haveSucceeded()).as("succeeded, %s", this.name)
				.isEqualTo(this.attempts.stream().anyMatch(Attempt::hasSucceeded));
			CompletableFuture<String> last = this.attempts.get(this.attempts.size() - 1).answer;
			assertThat(this.monos.areCutShort()).as("cut short, %s", this.name)
				.isEqualTo(!running().isEmpty() || last.isCancelled()
						|| this.attempts.stream().anyMatch((attempt) -> attempt.cancelled));
		}

		private List<Attempt> running() {
			return this.attempts.stream().filter(Attempt::isRunning).toList();
		}

	}

	private static final class Attempt {

		private final CompletableFuture<String> work = new CompletableFuture<>();

		private final CompletableFuture<String> answer;

		private final boolean inTransaction;

		private boolean begun;

		private boolean cancelled;

		private boolean givenUpUnbegun;

		private boolean givenUpRunning;

		Attempt(OwnMonos monos, boolean inTransaction) {
			this.inTransaction = inTransaction;
			Mono<String> own = Mono.fromFuture(this.work, true)
				.doOnSubscribe((any) -> this.begun = true)
				.doOnCancel(() -> this.cancelled |= !this.work.isDone());
			this.answer = monos.follow(own)
				.contextWrite(inTransaction ? Context.of(TransactionContext.class, "any") : Context.empty())
				.toFuture();
		}

		void giveUp() {
			this.givenUpUnbegun |= !this.begun;
			this.givenUpRunning |= isRunning();
			this.answer.cancel(true);
		}

		// Work that was given up ends well, since its failure would be logged.
		void end(boolean well) {
			if (well || this.answer.isCancelled()) {
				this.work.complete("done");
			}
			else {
				this.work.completeExceptionally(new IllegalStateException("sold out"));
			}
		}

		boolean isRunning() {
			return this.begun && !this.cancelled && !this.work.isDone();
		}

		boolean hasSucceeded() {
			return this.answer.isDone() && !this.answer.isCompletedExceptionally();
		}

	}

}
