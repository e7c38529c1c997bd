package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.micrometer.context.ContextRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.TaskDecorator;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/**
 * A locked method whose work runs on another thread finds there what its caller has in
 * variables of the thread: the logging context, the user, the trace.
 */
class CallerContextTests {

	private static final Duration PATIENCE = Duration.ofSeconds(10);

	private static final ThreadLocal<String> USER = new ThreadLocal<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, TaskExecutionAutoConfiguration.class,
				MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(Shop.class);

	@BeforeEach
	void logIn() {
		USER.set("ada");
	}

	@AfterEach
	void logOut() {
		USER.remove();
		RequestContextHolder.resetRequestAttributes();
	}

	private static TaskDecorator userDecorator() {
		return (task) -> {
			String user = USER.get();
			return () -> {
				USER.set(user);
				try {
					task.run();
				}
				finally {
					USER.remove();
				}
			};
		};
	}

	@Test
	void methodWithAFutureSeesTheContextOfItsCaller() {
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, CallerContextTests::userDecorator)
			.run((context) -> {
				Shop shop = context.getBean(Shop.class);
				assertThat(shop.future()).succeedsWithin(PATIENCE).isEqualTo("ada");
				assertThat(shop.stage()).succeedsWithin(PATIENCE).isEqualTo("ada");
			});
	}

	@Test
	void methodThatHasWaitedForItsLockSeesTheContextOfItsOwnCaller() {
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, CallerContextTests::userDecorator)
			.run((context) -> {
				Shop shop = context.getBean(Shop.class);
				CompletableFuture<String> waiting;
				try (Lease lease = holdStock(context)) {
					assertThat(lease.isHeld()).isTrue();
					waiting = shop.future();
					USER.set("grace");
				}
				assertThat(waiting).succeedsWithin(PATIENCE).isEqualTo("ada");
				assertThat(shop.future()).succeedsWithin(PATIENCE).isEqualTo("grace");
			});
	}

	@Test
	void fallbackSeesTheContextOfItsCaller() {
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, CallerContextTests::userDecorator)
			.run((context) -> {
				try (Lease lease = holdStock(context)) {
					assertThat(lease.isHeld()).isTrue();
					assertThat(context.getBean(Shop.class).impatient()).succeedsWithin(PATIENCE)
						.isEqualTo("ada, later");
				}
			});
	}

	@Test
	void decoratorThatNeedsARequestFindsThatOfTheCaller() {
		MockHttpServletRequest request = new MockHttpServletRequest("POST", "/buy");
		RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> {
			RequestAttributes attributes = RequestContextHolder.currentRequestAttributes();
			return () -> {
				RequestContextHolder.setRequestAttributes(attributes);
				try {
					task.run();
				}
				finally {
					RequestContextHolder.resetRequestAttributes();
				}
			};
		}).run((context) -> {
			Shop shop = context.getBean(Shop.class);
			assertThat(shop.request()).succeedsWithin(PATIENCE).isEqualTo("/buy");
			RequestContextHolder.resetRequestAttributes();
			assertThatIllegalStateException().isThrownBy(shop::request)
				.withMessageContaining("No thread-bound request");
			assertThat(context.getBean(LockTemplate.class).tryAcquire(stock())).hasValueSatisfying(Lease::close);
		});
	}

	@Test
	void contextThatCannotBeSetFailsTheCallAndLeavesNoLock() {
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> () -> {
			throw new IllegalStateException("no logging context");
		}).run((context) -> {
			assertThat(context.getBean(Shop.class).future()).failsWithin(PATIENCE)
				.withThrowableThat()
				.withMessageContaining("no logging context");
			assertThat(context.getBean(LockTemplate.class).tryAcquire(stock())).hasValueSatisfying(Lease::close);
		});
	}

	@Test
	void decoratorsAreNestedAsInTheExecutorsOfSpringBoot() {
		List<String> order = new CopyOnWriteArrayList<>();
		this.runner.withBean("a", TaskDecorator.class, () -> noting("a", order))
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> noting("b", order))
			.run((context) -> {
				CompletableFuture.runAsync(() -> {
				}, context.getBean("applicationTaskExecutor", Executor.class)).join();
				List<String> expected = List.copyOf(order);
				order.clear();
				assertThat(context.getBean(Shop.class).future()).succeedsWithin(PATIENCE);
				assertThat(expected).hasSize(2);
				assertThat(order.subList(0, 2)).isEqualTo(expected);
			});
	}

	private static TaskDecorator noting(String name, List<String> order) {
		return (task) -> () -> {
			order.add(name);
			task.run();
		};
	}

	@Test
	void contextPropagationOfMicrometerReachesMethodsWithAFuture() {
		withUserInTheContext(() -> this.runner.withPropertyValues("spring.task.execution.propagate-context=true")
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.run((context) -> assertThat(context.getBean(Shop.class).future()).succeedsWithin(PATIENCE)
				.isEqualTo("ada")));
	}

	@Test
	void contextPropagationOfReactorReachesReactiveMethods() {
		withUserInTheContext(() -> {
			Hooks.enableAutomaticContextPropagation();
			try {
				this.runner.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task).run((context) -> {
					Shop shop = context.getBean(Shop.class);
					assertThat(shop.mono().block(PATIENCE)).isEqualTo("ada ada ada");
					assertThat(shop.flux().collectList().block(PATIENCE)).containsExactly("ada", "ada", "ada");
				});
			}
			finally {
				Hooks.disableAutomaticContextPropagation();
			}
		});
	}

	private static void withUserInTheContext(Runnable test) {
		ContextRegistry.getInstance().registerThreadLocalAccessor("user", USER::get, USER::set, USER::remove);
		try {
			test.run();
		}
		finally {
			ContextRegistry.getInstance().removeThreadLocalAccessor("user");
		}
	}

	@Test
	void callbacksOfTheCallerSeeItsContext() {
		CountDownLatch finished = new CountDownLatch(1);
		this.runner.withBean("lockTaskDecorator", TaskDecorator.class, CallerContextTests::userDecorator)
			.withBean(LockListener.class, () -> new SlowRelease(finished))
			.run((context) -> {
				Shop shop = context.getBean(Shop.class);
				CompletableFuture<String> seen = shop.started().thenApply((done) -> String.valueOf(USER.get()));
				await().until(shop::hasBegun);
				// By a thread that has nothing of the caller.
				CompletableFuture.runAsync(shop::finish).thenRun(finished::countDown);
				assertThat(seen).succeedsWithin(PATIENCE).isEqualTo("ada");
			});
	}

	/**
	 * The lock is released when the thread that has finished the work is gone.
	 */
	private record SlowRelease(CountDownLatch finished) implements LockListener {

		@Override
		public void onReleased(Lease lease, Duration held) {
			try {
				this.finished.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}

	}

	private static LockRequest stock() {
		return LockRequest.of("stock");
	}

	private static Lease holdStock(ApplicationContext context) {
		return context.getBean(LockTemplate.class).acquire(stock());
	}

	static class Shop {

		private final CompletableFuture<String> work = new CompletableFuture<>();

		private volatile boolean begun;

		boolean hasBegun() {
			return this.begun;
		}

		void finish() {
			this.work.complete("done");
		}

		@DistributedLock(name = "stock")
		public CompletableFuture<String> future() {
			return CompletableFuture.completedFuture(USER.get());
		}

		@DistributedLock(name = "stock")
		public CompletionStage<String> stage() {
			return CompletableFuture.completedFuture(USER.get());
		}

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "later")
		public CompletableFuture<String> impatient() {
			throw new IllegalStateException("somebody else has the lock");
		}

		CompletableFuture<String> later() {
			return CompletableFuture.completedFuture(USER.get() + ", later");
		}

		@DistributedLock(name = "stock")
		public CompletableFuture<String> request() {
			ServletRequestAttributes attributes = (ServletRequestAttributes) RequestContextHolder
				.currentRequestAttributes();
			return CompletableFuture.completedFuture(attributes.getRequest().getRequestURI());
		}

		@DistributedLock(name = "stock")
		public CompletableFuture<String> started() {
			this.begun = true;
			return this.work;
		}

		@DistributedLock(name = "stock")
		public Mono<String> mono() {
			String body = USER.get();
			return Mono.fromCallable(USER::get)
				.delayElement(Duration.ofMillis(1))
				.map((subscribed) -> body + " " + subscribed + " " + USER.get());
		}

		@DistributedLock(name = "stock")
		public Flux<String> flux() {
			String body = USER.get();
			return Flux.concat(Mono.just(body), Mono.fromCallable(USER::get),
					Mono.delay(Duration.ofMillis(1)).map((tick) -> USER.get()));
		}

	}

}
