package io.distributedlock.boot.autoconfigure.tenant;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.ReactiveLockTemplate;
import io.micrometer.context.ContextRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Tests that asynchronous code runs with its caller's tenant, or does not run.
 */
@Tag("gate")
class TenantPropagationTests {

	private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private static final LockRequest STOCK = LockRequest.of("stock");

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
						DistributedLockAspectAutoConfiguration.class, ReactiveLockAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory");

	private final ApplicationContextRunner shop = this.application.withBean(Sales.class)
		.withBean(LockTenantResolver.class, () -> TENANT::get);

	private final List<String> seen = new CopyOnWriteArrayList<>();

	@BeforeEach
	void setTenant() {
		TENANT.set("north");
	}

	@AfterEach
	void clearTenant() {
		TENANT.remove();
	}

	@Test
	void codeThatWouldLoseTheTenantDoesNotRunAndStartsNoMinimumHold() {
		withoutPropagation().withPropertyValues("distributed-lock.locks.stock.min-hold=1m").run((context) -> {
			for (Style style : Style.values()) {
				assertRejected(style, context, "was not run");
			}
			Lease other = context.getBean(LockTemplate.class).acquireAsync(STOCK.withWaitTime(Duration.ZERO)).join();
			for (Style style : List.of(Style.FUTURE, Style.MONO, Style.FLUX)) {
				assertRejected(style, context, "The fallback of");
			}
			other.release();
			assertThat(this.seen).isEmpty();
		});
	}

	@Test
	void remediesPassTheTenantToMethodsAndFallbacks() {
		ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", TENANT);
		Hooks.enableAutomaticContextPropagation();
		try {
			this.shop.withBean("lockTaskDecorator", TaskDecorator.class, TenantPropagationTests::copyTenant)
				.run((context) -> {
					List.of(Style.values()).forEach((style) -> call(style, context));
					context.getBean(Sales.class).mono(this::record).contextCapture().toFuture().join();
					Lease other = context.getBean(LockTemplate.class).acquireAsync(STOCK).join();
					List.of(Style.FUTURE, Style.MONO, Style.FLUX).forEach((style) -> call(style, context));
					other.release();
					assertThat(this.seen).hasSize(8).containsOnly("north");
				});
		}
		finally {
			Hooks.disableAutomaticContextPropagation();
			ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
		}
	}

	@Test
	void globalLockRequiresOnlyThatTheTenantStaysTheSame() {
		withoutPropagation().run((context) -> {
			Sales sales = context.getBean(Sales.class);
			Mono<String> subscribedElsewhere = sales.global(this::record).subscribeOn(Schedulers.parallel());
			assertThatException().isThrownBy(() -> subscribedElsewhere.block(TIMEOUT))
				.withMessageContaining("its caller has the tenant 'north'");
			TENANT.remove();
			sales.global(this::record).block(TIMEOUT);
			assertThat(this.seen).containsExactly("null");
		});
	}

	@Test
	void futureWithoutADecoratorFailsStartupEvenInALazyBean() {
		this.application.withBean(Sales.class, Sales::new, (definition) -> definition.setLazyInit(true))
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("returns a future (future)",
						"TaskDecorator lockTaskDecorator() { return (task) -> { String tenant",
						"TaskDecorator lockTaskDecorator() { return (task) -> task; }"));
	}

	@Test
	void futureWithoutADecoratorFailsTheCreationOfALaterBean() {
		this.application.run((context) -> assertThatException()
			.isThrownBy(() -> context.getAutowireCapableBeanFactory().createBean(Sales.class))
			.withStackTraceContaining("returns a future (future)"));
	}

	@Test
	void asyncMethodNeedsNoDecoratorIfAsyncIsEnabled() {
		ApplicationContextRunner reports = this.application.withBean(Reports.class);
		reports.run((context) -> assertThat(context).getFailure().hasMessageContaining("only with @EnableAsync"));
		reports.withUserConfiguration(Asynchronous.class)
			.run((context) -> assertThat(context.getBean(Reports.class).create()).succeedsWithin(TIMEOUT));
	}

	@Test
	void disabledLockingNeedsNoDecorator() {
		this.shop.withPropertyValues("distributed-lock.enabled=false").run((context) -> {
			call(Style.FUTURE, context);
			assertThat(this.seen).containsExactly("north");
		});
	}

	private ApplicationContextRunner withoutPropagation() {
		return this.shop.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task);
	}

	private void assertRejected(Style style, ApplicationContext context, String text) {
		assertThatException().as(style.name())
			.isThrownBy(() -> call(style, context))
			.withMessageContainingAll(text, "its caller has the tenant 'north'", "finds no tenant on the thread",
					(style == Style.FUTURE) ? "TaskDecorator" : "Hooks.enableAutomaticContextPropagation()");
	}

	private Object call(Style style, ApplicationContext context) {
		Sales sales = context.getBean(Sales.class);
		return switch (style) {
			case FUTURE -> sales.future(this::record).join();
			case MONO -> sales.mono(this::record).block(TIMEOUT);
			case FLUX -> sales.flux(this::record).blockLast(TIMEOUT);
			case TEMPLATE -> context.getBean(ReactiveLockTemplate.class)
				.execute(STOCK, (lease) -> Mono.just(record("sold")))
				.block(TIMEOUT);
		};
	}

	private String record(String result) {
		this.seen.add(String.valueOf(TENANT.get()));
		return result;
	}

	private static TaskDecorator copyTenant() {
		return (task) -> {
			String tenant = TENANT.get();
			return () -> {
				String previous = TENANT.get();
				TENANT.set(tenant);
				try {
					task.run();
				}
				finally {
					TENANT.set(previous);
				}
			};
		};
	}

	enum Style {

		FUTURE, MONO, FLUX, TEMPLATE

	}

	static class Sales {

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "busyFuture")
		public CompletableFuture<String> future(Function<String, String> body) {
			return CompletableFuture.completedFuture(body.apply("sold"));
		}

		CompletableFuture<String> busyFuture(Function<String, String> body) {
			return CompletableFuture.completedFuture(body.apply("busy"));
		}

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "busyMono")
		public Mono<String> mono(Function<String, String> body) {
			return Mono.just(body.apply("sold"));
		}

		Mono<String> busyMono(Function<String, String> body) {
			return Mono.just(body.apply("busy"));
		}

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "busyFlux")
		public Flux<String> flux(Function<String, String> body) {
			return Flux.just(body.apply("sold"));
		}

		Flux<String> busyFlux(Function<String, String> body) {
			return Flux.just(body.apply("busy"));
		}

		@DistributedLock(name = "catalog", global = true)
		public Mono<String> global(Function<String, String> body) {
			return Mono.just(body.apply("changed"));
		}

	}

	static class Reports {

		@Async
		@DistributedLock(name = "report")
		public CompletableFuture<String> create() {
			return CompletableFuture.completedFuture("created");
		}

	}

	@EnableAsync
	static class Asynchronous {

	}

}
