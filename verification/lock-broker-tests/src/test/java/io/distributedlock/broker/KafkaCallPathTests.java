package io.distributedlock.broker;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.LockException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests on which paths the Kafka check finds a lock. No container is started.
 */
@Tag("all")
class KafkaCallPathTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, KafkaAutoConfiguration.class))
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.consumer.group-id=shop",
				"spring.kafka.bootstrap-servers=127.0.0.1:" + FreePorts.reserve())
		.withBean(LockStore.class, () -> InMemoryLockServer.create().connect("shop"))
		.withBean("payments", Payments.class);

	@Test
	void eachListenerThatALockExceptionCanLeaveIsReported() {
		assertAllReported(this.runner.withBean(Failing.class), Failing.class);
	}

	@Test
	void listenersThatNoLockExceptionCanLeaveStart() {
		this.runner.withBean("unlocked", Unlocked.class)
			.withBean(Handling.class)
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@ParameterizedTest
	@ValueSource(
			classes = { LazyFacade.class, PrototypeFacade.class, ScopedFacade.class, LazyLock.class, ScopedLock.class })
	void lockIsFoundThroughABeanThatIsNoEagerSingleton(Class<?> bean) {
		assertAllReported(this.runner.withUserConfiguration(bean).withBean(Indirect.class), Indirect.class);
	}

	@Test
	void qualifierOfALazyDependencySelectsItsBean() {
		ApplicationContextRunner application = this.runner.withBean("unlocked", Unlocked.class);
		application.withBean(LazyWithoutLock.class).run((context) -> assertThat(context).hasNotFailed());
		assertAllReported(application.withBean(LazyWithLock.class), LazyWithLock.class);
	}

	private static void assertAllReported(ApplicationContextRunner application, Class<?> listeners) {
		List<String> locations = Stream.of(listeners.getDeclaredMethods())
			.filter((method) -> method.isAnnotationPresent(KafkaListener.class))
			.map((method) -> listeners.getName() + "." + method.getName() + ":")
			.toList();
		application.run((context) -> {
			assertThat(context).hasFailed();
			assertThat(context.getStartupFailure().getMessage()).contains(locations).contains("discard the record");
		});
	}

	private static void log(Object event) {
		LoggerFactory.getLogger(KafkaCallPathTests.class).info("{}", event);
	}

	private static void runOrLog(Runnable task) {
		try {
			task.run();
		}
		catch (LockException ex) {
			log(ex);
		}
	}

	private static void runOrRepeat(Runnable task) {
		try {
			task.run();
		}
		catch (LockException ex) {
			task.run();
		}
	}

	private static void park(String id, Exception failure) {
		try {
			new StringWriter().append(id).append(failure.toString()).close();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static CompletableFuture<Void> runInBackground(Runnable task) {
		return CompletableFuture.runAsync(task);
	}

	interface Payer {

		void pay(String id);

	}

	static class Payments implements Payer {

		@Override
		@DistributedLock(name = "payment", key = "#id")
		public void pay(String id) {
		}

		@DistributedLock(name = "payment", key = "#id", onFailure = OnFailure.SKIP)
		public void payOrSkip(String id) {
		}

		@DistributedLock(name = "payment", key = "#id")
		public Mono<String> payReactively(String id) {
			return Mono.just(id);
		}

		@Async
		public void payLater(String id, Payments proxy) {
			proxy.pay(id);
		}

		@Async
		public void runLater(Runnable task) {
			task.run();
		}

	}

	static class Unlocked implements Payer {

		@Override
		public void pay(String id) {
		}

	}

	record Failing(Payments payments, LockTemplate locks) {

		@KafkaListener(topics = "t")
		void rethrowingLockExceptions(String id) {
			try {
				this.payments.pay(id);
			}
			catch (RuntimeException ex) {
				if (ex instanceof LockException) {
					throw ex;
				}
				log(ex);
			}
		}

		@KafkaListener(topics = "t")
		void rethrowingAllButContention(String id) {
			try {
				this.payments.pay(id);
			}
			catch (RuntimeException ex) {
				if (!(ex instanceof LockNotAcquiredException)) {
					throw ex;
				}
			}
		}

		@KafkaListener(topics = "t")
		void throwingAfterAFlag(String id) {
			boolean failed = false;
			try {
				this.payments.pay(id);
			}
			catch (LockException ex) {
				failed = true;
			}
			if (failed) {
				throw new IllegalStateException();
			}
		}

		@KafkaListener(topics = "t")
		void throwingWithoutASuccess(String id) {
			boolean done = false;
			try {
				this.payments.pay(id);
				done = true;
			}
			catch (LockException ex) {
				log(ex);
			}
			if (!done) {
				throw new IllegalStateException();
			}
		}

		@KafkaListener(topics = "t")
		void countingFailures(String id) {
			int failures = 0;
			try {
				this.payments.pay(id);
			}
			catch (LockException ex) {
				failures++;
			}
			if (failures > 0) {
				throw new IllegalStateException();
			}
		}

		@KafkaListener(topics = "t")
		void testingOnlyTheCause(String id) {
			try {
				this.payments.pay(id);
			}
			catch (RuntimeException ex) {
				if (!(ex.getCause() instanceof LockException)) {
					throw ex;
				}
			}
		}

		@KafkaListener(topics = "t")
		void rethrowingInAStage(String id) {
			CompletableFuture.runAsync(() -> this.payments.pay(id)).exceptionally((ex) -> {
				throw new IllegalStateException(ex);
			}).join();
		}

		@KafkaListener(topics = "t")
		void resumingWithAnError(String id) {
			this.payments.payReactively(id).onErrorResume((ex) -> Mono.error(new IllegalStateException(ex))).block();
		}

		@KafkaListener(topics = "t")
		void resumingAfterAnotherException(String id) {
			this.payments.payReactively(id).onErrorResume(IOException.class, (_) -> Mono.empty()).block();
		}

		@KafkaListener(topics = "t")
		void handlingOnlyAnInnerPublisher(String id) {
			this.payments.payReactively(id).then(Mono.just(id).onErrorComplete()).block();
		}

		@KafkaListener(topics = "t")
		void blocking(String id) {
			Mono.fromRunnable(() -> this.payments.pay(id)).block();
			Mono.just(id).subscribe();
		}

		@KafkaListener(topics = "t")
		void joiningBeforeAnotherFutureIsHandled(String id) {
			CompletableFuture.runAsync(() -> this.payments.pay(id)).join();
			CompletableFuture.completedFuture(id).exceptionally(Throwable::getMessage);
		}

		@KafkaListener(topics = "t")
		void lambda(List<String> ids) {
			ids.forEach((id) -> this.payments.pay(id.trim()));
		}

		@KafkaListener(topics = "t")
		void reference(List<String> ids) {
			ids.forEach(this.payments::pay);
		}

		@KafkaListener(topics = "t")
		void transaction(String id) {
			new TransactionTemplate().executeWithoutResult((_) -> this.payments.pay(id));
		}

		@KafkaListener(topics = "t")
		void anonymous(List<String> ids) {
			ids.forEach(new Consumer<>() {

				@Override
				public void accept(String id) {
					payments().pay(id);
				}

			});
		}

		@KafkaListener(topics = "t")
		void helper(String id) {
			pay(this.payments, id);
		}

		private static void pay(Payer payer, String id) {
			payer.pay(id);
		}

		@KafkaListener(topics = "t")
		void rethrowing(String id) {
			try {
				this.payments.pay(id);
			}
			catch (LockException ex) {
				throw ex;
			}
			catch (RuntimeException ex) {
				log(ex);
			}
		}

		@KafkaListener(topics = "t")
		void wrapping(String id) {
			try {
				this.payments.pay(id);
			}
			catch (Exception ex) {
				if (!id.isEmpty()) {
					throw new IllegalStateException(ex);
				}
			}
		}

		@KafkaListener(topics = "t")
		void rethrowingInAHelper(String id) {
			try {
				this.payments.pay(id);
			}
			catch (Exception ex) {
				ReflectionUtils.rethrowRuntimeException(ex);
			}
		}

		@KafkaListener(topics = "t")
		void throwingLater(List<String> ids) {
			List<Exception> failures = new ArrayList<>();
			for (String id : ids) {
				try {
					this.payments.pay(id);
				}
				catch (LockException ex) {
					failures.add(ex);
				}
			}
			if (!failures.isEmpty()) {
				throw new IllegalStateException(failures.getFirst());
			}
		}

		@KafkaListener(topics = "t")
		void withFinally(String id) {
			try {
				this.payments.pay(id);
			}
			finally {
				log(id);
			}
		}

		@KafkaListener(topics = "t")
		void withResource(String id) {
			try (StringReader _ = new StringReader(id)) {
				this.payments.pay(id);
			}
		}

		@KafkaListener(topics = "t")
		void handlingOnlyContention(String id) {
			try {
				this.payments.pay(id);
			}
			catch (LockNotAcquiredException ex) {
				log(ex);
			}
		}

		@KafkaListener(topics = "t")
		void joining(String id) {
			CompletableFuture.runAsync(() -> this.payments.pay(id)).join();
		}

		@KafkaListener(topics = "t")
		void joiningAHelper(String id) {
			runInBackground(() -> this.payments.pay(id)).join();
		}

		@KafkaListener(topics = "t")
		void repeatingInAHelper(String id) {
			runOrRepeat(() -> this.payments.pay(id));
		}

		@KafkaListener(topics = "t")
		void sharingAMethodWithAnotherListener(String id) {
			helper(id);
		}

		@KafkaListener(topics = "t")
		void several(String id) {
			this.locks.executeAll(List.of(LockRequest.of("payment", id)), (_) -> id);
		}

	}

	record Handling(Payments payments, @Qualifier("unlocked") Payer unlocked, KafkaTemplate<Object, Object> kafka) {

		@KafkaListener(topics = "t")
		void validatingAfterAHandlerWithAVariable(String id) {
			try {
				this.payments.pay(id);
			}
			catch (LockException ex) {
				String message = ex.getMessage();
				log(message);
			}
			if (id.isEmpty()) {
				throw new IllegalArgumentException();
			}
		}

		@KafkaListener(topics = "t")
		void parkingInAHelperThatCanFail(String id) {
			try {
				this.payments.pay(id);
			}
			catch (Exception ex) {
				park(id, ex);
			}
		}

		@KafkaListener(topics = "t")
		void rethrowingOtherExceptions(String id) {
			try {
				this.payments.pay(id);
			}
			catch (RuntimeException ex) {
				if (!(ex instanceof LockException)) {
					throw ex;
				}
				log(ex);
			}
		}

		@KafkaListener(topics = "t")
		void joiningAHandledFuture(String id) {
			CompletableFuture.runAsync(() -> this.payments.pay(id)).exceptionally((_) -> null).join();
			runInBackground(() -> this.payments.pay(id)).handle((_, ex) -> ex).join();
		}

		@KafkaListener(topics = "t")
		void handlingALockedPublisher(String id) {
			this.payments.payReactively(id)
				.map((paid) -> paid + id)
				.onErrorResume(LockException.class, (_) -> Mono.just("parked"))
				.block();
			this.payments.payReactively(id).subscribe(KafkaCallPathTests::log, KafkaCallPathTests::log);
		}

		@KafkaListener(topics = "t")
		void inAPublisher(String id) {
			Mono.fromRunnable(() -> this.payments.pay(id)).retry().subscribe();
			Mono.fromRunnable(() -> this.payments.pay(id)).onErrorComplete().block();
		}

		@KafkaListener(topics = "t")
		void aroundLambda(List<String> ids) {
			try (StringReader _ = new StringReader("")) {
				ids.forEach(this.payments::pay);
			}
			catch (Exception ex) {
				LoggerFactory.getLogger(getClass()).warn("Failed", ex);
				this.kafka.send("parked", ids);
			}
			finally {
				log(ids);
			}
			if (ids.isEmpty()) {
				throw new IllegalArgumentException();
			}
		}

		@KafkaListener(topics = "t")
		void insideLambda(List<String> ids) {
			ids.forEach((id) -> {
				try {
					this.payments.pay(id);
				}
				catch (LockNotAcquiredException | LockStoreException ex) {
					log(switch (DayOfWeek.of(1)) {
						case SATURDAY, SUNDAY -> id;
						case MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY -> ex;
					});
				}
			});
		}

		@KafkaListener(topics = "t")
		void skipping(String id) {
			try {
				this.payments.payOrSkip(id);
			}
			catch (LockStoreException ex) {
				log(ex);
			}
		}

		@KafkaListener(topics = "t")
		void onOtherThreads(String id) {
			Executor executor = ForkJoinPool.commonPool();
			Runnable payment = () -> this.payments.pay(id);
			log(id);
			executor.execute(payment);
			new SimpleAsyncTaskExecutor().submit(() -> this.payments.pay(id));
			new Thread(() -> this.payments.pay(id)).start();
			Thread.ofVirtual().start(() -> this.payments.pay(id));
			CompletableFuture.completedFuture(id).thenAcceptAsync(this.payments::pay, ForkJoinPool.commonPool());
			this.payments.payLater(id, this.payments);
			this.kafka.send("started", id).join();
		}

		@KafkaListener(topics = "t")
		void inAnAsyncMethod(String id) {
			this.payments.runLater(() -> this.payments.pay(id));
		}

		@KafkaListener(topics = "t")
		void inAQueue(String id) {
			BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
			tasks.add(() -> this.payments.pay(id));
			Queue<Runnable> declaredAsQueue = tasks;
			declaredAsQueue.offer(() -> this.payments.pay(id));
			log(tasks);
		}

		@KafkaListener(topics = "t")
		void inHelpers(String id) {
			runOrLog(() -> this.payments.pay(id));
			runInBackground(() -> this.payments.pay(id));
		}

		@KafkaListener(topics = "t")
		void onATimer(String id) {
			new Timer().schedule(new TimerTask() {

				@Override
				public void run() {
					payments().pay(id);
				}

			}, 1);
		}

		@KafkaListener(topics = "t")
		void otherImplementation(List<String> ids) {
			ids.forEach(this.unlocked::pay);
		}

	}

	record LazyWithoutLock(@Lazy @Qualifier("unlocked") Payer payer) {

		@KafkaListener(topics = "t")
		void pay(String id) {
			this.payer.pay(id);
		}

	}

	record LazyWithLock(@Lazy @Qualifier("payments") Payer payer) {

		@KafkaListener(topics = "t")
		void pay(String id) {
			this.payer.pay(id);
		}

	}

	interface Checkout {

		void complete(String id);

	}

	abstract static class Facade implements Checkout {

		@Autowired
		Payments payments;

		@Override
		public void complete(String id) {
			this.payments.pay(id);
		}

	}

	@Lazy
	static class LazyFacade extends Facade {

	}

	@Scope("prototype")
	static class PrototypeFacade extends Facade {

	}

	@Scope(value = "prototype", proxyMode = ScopedProxyMode.INTERFACES)
	static class ScopedFacade extends Facade {

	}

	@Lazy
	static class LazyLock implements Checkout {

		@Override
		@DistributedLock(name = "checkout", key = "#id")
		public void complete(String id) {
		}

	}

	@Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
	static class ScopedLock extends LazyLock {

	}

	static class Indirect {

		@Lazy
		@Autowired
		Checkout checkout;

		@Autowired
		ObjectProvider<Checkout> provider;

		@KafkaListener(topics = "t")
		void injected(String id) {
			this.checkout.complete(id);
		}

		@KafkaListener(topics = "t")
		void provided(String id) {
			this.provider.getObject().complete(id);
		}

	}

}
