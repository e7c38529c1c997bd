package io.distributedlock.boot.autoconfigure.aop;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockOwner;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests which {@code @Async} methods re-enter their caller's lock if the executor
 * propagates the context.
 */
@Tag("gate")
class AsyncVoidMethodTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final CompletableFuture<Boolean> ran = new CompletableFuture<>();

	private final Runnable task = () -> this.ran.complete(true);

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withUserConfiguration(Asynchronous.class, Account.class, Listener.class, UnlockedListener.class,
				AsyncClass.class, AsyncImplementation.class)
		.withBean("direct", Executor.class, () -> propagating(Runnable::run))
		.withBean("taskExecutor", Executor.class, () -> propagating((task) -> new Thread(task).start()));

	private static Executor propagating(Executor executor) {
		TaskExecutorAdapter adapter = new TaskExecutorAdapter(executor);
		adapter.setTaskDecorator(new ContextPropagatingTaskDecorator());
		return adapter;
	}

	static Stream<Arguments> calls() {
		return Stream.of("future", "mono", "blocking in a future", "blocking")
			.flatMap((caller) -> Stream
				.of(call("method", (beans, task) -> beans.getBean(Listener.class).on(task)),
						call("composed", (beans, task) -> beans.getBean(Listener.class).composed(task)),
						call("class", (beans, task) -> beans.getBean(AsyncClass.class).on(task)),
						call("interface", (beans, task) -> beans.getBean(AsyncInterface.class).on(task)),
						call("unlocked",
								(beans, task) -> beans.getBean(UnlockedListener.class)
									.on(() -> beans.getBean(Account.class).blocking(task))))
				.map((call) -> Arguments.of(caller, call)));
	}

	private static Named<BiConsumer<ApplicationContext, Runnable>> call(String name,
			BiConsumer<ApplicationContext, Runnable> call) {
		return Named.of(name, call);
	}

	@ParameterizedTest
	@MethodSource("calls")
	void voidMethodWaitsForTheRelease(String caller, BiConsumer<ApplicationContext, Runnable> call) {
		this.runner.run((context) -> {
			Account account = context.getBean(Account.class);
			CompletableFuture<Boolean> proceed = new CompletableFuture<>();
			CompletableFuture<Boolean> submitted = new CompletableFuture<>();
			Runnable submit = () -> {
				call.accept(context, this.task);
				submitted.complete(true);
			};
			Runnable body = () -> {
				submit.run();
				proceed.join();
			};
			CompletableFuture<?> result = switch (caller) {
				case "future" -> account.future(body);
				case "mono" -> account.mono(submit, proceed).toFuture();
				case "blocking in a future" -> account.future(() -> account.blocking(body));
				default -> CompletableFuture.runAsync(() -> account.blocking(body));
			};
			try {
				assertThat(submitted).succeedsWithin(TIMEOUT);
				await().until(() -> this.ran.isDone() || !context.getBean(LockInspector.class).waiting().isEmpty());
				assertThat(this.ran).isNotDone();
			}
			finally {
				proceed.complete(true);
			}
			assertThat(result).succeedsWithin(TIMEOUT);
			assertThat(this.ran).succeedsWithin(TIMEOUT);
		});
	}

	@Test
	void methodThatReturnsAFutureReenters() {
		assertReenters((listener) -> listener.awaited(this.task).join());
	}

	@Test
	void voidMethodOnTheCallingThreadReenters() {
		assertReenters((listener) -> listener.direct(this.task));
	}

	private void assertReenters(Consumer<Listener> call) {
		this.runner.run((context) -> assertThat(context.getBean(Account.class).future(() -> {
			call.accept(context.getBean(Listener.class));
			assertThat(this.ran).isDone();
		})).succeedsWithin(TIMEOUT));
	}

	@Test
	void explicitOwnerIsPropagated() {
		this.runner.run((context) -> {
			LockOwner owner = LockOwner.create("shared");
			CompletableFuture<LockOwner> seen = new CompletableFuture<>();
			LockContext.Scope scope = LockContext.bind(owner);
			try {
				context.getBean(UnlockedListener.class).on(() -> seen.complete(LockContext.owner()));
			}
			finally {
				scope.close();
			}
			assertThat(seen).succeedsWithin(TIMEOUT).isSameAs(owner);
		});
	}

	@EnableAsync
	static class Asynchronous {

	}

	@Async
	@Retention(RetentionPolicy.RUNTIME)
	@interface Background {

	}

	@DistributedLock(name = "account", waitTime = "20s")
	static class Account {

		public CompletableFuture<Boolean> future(Runnable body) {
			body.run();
			return CompletableFuture.completedFuture(true);
		}

		public Mono<Boolean> mono(Runnable body, CompletableFuture<Boolean> result) {
			body.run();
			return Mono.fromFuture(result);
		}

		public void blocking(Runnable body) {
			body.run();
		}

	}

	@DistributedLock(name = "account", waitTime = "20s")
	static class Listener {

		@Async
		public void on(Runnable task) {
			task.run();
		}

		@Background
		public void composed(Runnable task) {
			task.run();
		}

		@Async("direct")
		public void direct(Runnable task) {
			task.run();
		}

		@Async
		public CompletableFuture<Boolean> awaited(Runnable task) {
			task.run();
			return CompletableFuture.completedFuture(true);
		}

	}

	static class UnlockedListener {

		@Async
		public void on(Runnable task) {
			task.run();
		}

	}

	@Async
	static class AsyncClass {

		@DistributedLock(name = "account", waitTime = "20s")
		public void on(Runnable task) {
			task.run();
		}

	}

	interface AsyncInterface {

		@Async
		void on(Runnable task);

	}

	static class AsyncImplementation implements AsyncInterface {

		@Override
		@DistributedLock(name = "account", waitTime = "20s")
		public void on(Runnable task) {
			task.run();
		}

	}

}
