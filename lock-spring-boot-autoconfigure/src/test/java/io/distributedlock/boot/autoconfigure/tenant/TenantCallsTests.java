package io.distributedlock.boot.autoconfigure.tenant;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.endpoint.ForceReleaseDescriptor.Result;
import io.distributedlock.boot.autoconfigure.endpoint.LocksEndpoint;
import io.distributedlock.boot.autoconfigure.endpoint.TestEndpoints;
import io.distributedlock.boot.autoconfigure.tenant.TenantApplication.Orders;
import io.distributedlock.boot.autoconfigure.tenant.TenantApplication.Resolver;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.ReactiveLockTemplate;
import io.distributedlock.spring.cache.LockingCaches;
import io.distributedlock.spring.cache.OnLockFailure;
import io.distributedlock.spring.integration.DistributedLockRegistry;
import io.distributedlock.spring.shedlock.DistributedLockProvider;
import io.distributedlock.test.InMemoryLockServer;
import jakarta.servlet.Filter;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mockito.AdditionalAnswers;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.DisposableServer;
import reactor.netty.http.server.HttpServer;
import reactor.util.context.Context;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.server.reactive.ReactorHttpHandlerAdapter;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.config.EnableWebFlux;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/**
 * Tests for the locked calls of an application with a tenant resolver.
 */
@Tag("gate")
class TenantCallsTests {

	private static AnnotationConfigApplicationContext context;

	private final Orders orders = context.getBean(Orders.class);

	private final LockEngine engine = context.getBean(LockEngine.class);

	private final Checkout checkout = context.getBean(Checkout.class);

	@BeforeAll
	static void start() {
		context = new AnnotationConfigApplicationContext();
		TestPropertyValues.of("distributed-lock.store=memory").applyTo(context);
		context.register(TenantApplication.class, Web.class);
		context.refresh();
	}

	@AfterAll
	static void stop() {
		context.close();
	}

	@BeforeEach
	void reset() {
		this.checkout.entered.clear();
		this.checkout.finish = new CompletableFuture<>();
	}

	private static Context tenant(String tenant) {
		return Context.of("tenant", Mono.just(tenant));
	}

	/** Both tenants are inside the method when a second call of one is rejected. */
	private void assertThatOnlyTheSameTenantIsBlocked(Function<String, CompletableFuture<String>> pay) {
		try {
			CompletableFuture<String> acme = pay.apply("acme");
			CompletableFuture<String> globex = pay.apply("globex");
			await().pollInterval(Duration.ofMillis(5))
				.atMost(Duration.ofSeconds(30))
				.until(() -> this.checkout.entered.size() == 2 || acme.isDone() || globex.isDone());
			assertThat(this.engine.held()).extracting((held) -> held.key().toDisplayString())
				.containsExactlyInAnyOrder("order:@tenant=acme:42", "order:@tenant=globex:42");
			assertThat(pay.apply("acme")).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo("busy");
			this.checkout.finish.complete("paid");
			assertThat(acme).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo("paid");
			assertThat(globex).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo("paid");
		}
		finally {
			this.checkout.finish.complete("paid");
		}
	}

	@Test
	void tenantsAreSeparatedOnMvc() {
		Filter filter = (request, response, chain) -> {
			TenantApplication.TENANT.set(request.getParameter("tenant"));
			chain.doFilter(request, response);
		};
		MockMvc mvc = MockMvcBuilders.standaloneSetup(this.checkout).addFilter(filter).build();
		assertThatOnlyTheSameTenantIsBlocked((tenant) -> CompletableFuture.supplyAsync(() -> {
			try {
				return mvc.perform(MockMvcRequestBuilders.get("/mvc/42").param("tenant", tenant))
					.andReturn()
					.getResponse()
					.getContentAsString();
			}
			catch (Exception ex) {
				throw new IllegalStateException(ex);
			}
		}, (request) -> new Thread(request).start()));
	}

	@Test
	void tenantsAreSeparatedOnWebFlux() {
		DisposableServer server = HttpServer.create()
			.host("127.0.0.1")
			.port(0)
			.handle(new ReactorHttpHandlerAdapter(WebHttpHandlerBuilder.applicationContext(context).build()))
			.bindNow();
		try {
			HttpClient client = HttpClient.newHttpClient();
			String url = "http://127.0.0.1:" + server.port() + "/webflux/42?tenant=";
			assertThatOnlyTheSameTenantIsBlocked((tenant) -> client
				.sendAsync(HttpRequest.newBuilder(URI.create(url + tenant)).build(), BodyHandlers.ofString())
				.thenApply(HttpResponse::body));
		}
		finally {
			server.disposeNow();
		}
	}

	@Test
	void tenantsAreSeparatedInAsyncMethods() {
		assertThatOnlyTheSameTenantIsBlocked(
				(tenant) -> TenantApplication.as(tenant, () -> this.orders.payAsync(42, this.checkout::work)));
	}

	@Test
	void tenantsAreSeparatedInMethodsThatReturnAFuture() {
		assertThatOnlyTheSameTenantIsBlocked(
				(tenant) -> TenantApplication.as(tenant, () -> this.orders.payLater(42, this.checkout::work)));
	}

	@Test
	void missingTenantIsNeitherSkippedNorHandledByAFallback() {
		String message = "'order:1' requires a tenant";
		assertThatIllegalStateException().isThrownBy(() -> this.orders.pay(1, () -> "paid"))
			.withMessageContaining(message);
		assertThatIllegalStateException().isThrownBy(() -> this.orders.submit(List.of(1L)))
			.withMessageContaining(message);
		assertThatIllegalStateException().isThrownBy(this.orders.payReactively(1, Mono.just("paid"))::block)
			.withMessageContaining(message);
		assertThatException().isThrownBy(this.orders.payLater(1, () -> "paid")::join).withMessageContaining(message);
		assertThatException().isThrownBy(this.orders.payAsync(1, () -> "paid")::join).withMessageContaining(message);
	}

	@Test
	void tenantIsReadOncePerBlockingCall() {
		Resolver resolver = context.getBean(Resolver.class);
		List<Supplier<?>> calls = List.of(() -> this.orders.pay(2, () -> "paid"),
				() -> this.orders.submit(List.of(3L, 4L)),
				() -> this.engine.execute(LockRequest.of("order", 2), (lease) -> 1));
		for (Supplier<?> call : calls) {
			resolver.threadReads.set(0);
			TenantApplication.as("acme", call);
			assertThat(resolver.threadReads).hasValue(1);
		}
	}

	@Test
	void nestedCallsReenterTheLockOfTheirTenant() {
		assertThat(TenantApplication.as("acme",
				() -> this.orders.pay(5,
						() -> this.orders.payLater(5, () -> this.orders.pay(5, () -> Orders.tenantOfLease(5))).join())))
			.isEqualTo("acme");
		assertThat(this.orders.payReactively(5, this.orders.stream(5).single()).contextWrite(tenant("acme")).block())
			.isEqualTo("acme");
	}

	@Test
	void keysOfLockAllAreKeptForTheirTenant() {
		List<Long> ids = List.of(6L, 7L);
		assertThat(TenantApplication.as("acme", () -> this.orders.submit(ids))).isEqualTo("submitted");
		assertThat(TenantApplication.as("acme", () -> this.orders.submit(ids))).isNull();
		Mono<String> submit = this.orders.submitReactively(ids).contextWrite(tenant("globex"));
		assertThat(submit.block()).isEqualTo("submitted");
		assertThat(submit.block()).isNull();
	}

	@Test
	void repetitionInOneTransactionIsRejectedForTheSameTenantOnly() {
		TransactionTemplate transaction = new TransactionTemplate(
				new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
		Supplier<String> submit = () -> this.orders.submit(List.of(10L));
		AtomicInteger reads = context.getBean(Resolver.class).threadReads;
		reads.set(0);
		transaction.executeWithoutResult((status) -> {
			assertThat(TenantApplication.as("acme", submit)).isEqualTo("submitted");
			assertThat(TenantApplication.as("globex", submit)).isEqualTo("submitted");
			assertThat(TenantApplication.as("acme", submit)).isNull();
			assertThat(this.engine.held()).hasSize(2);
		});
		assertThat(reads).hasValue(3);
		assertThat(this.engine.held()).isEmpty();
		assertThat(TenantApplication.as("globex", submit)).isNull();
	}

	@Test
	void reactiveTemplateReadsTheTenantOfEachSubscriber() {
		ReactiveLockTemplate locks = context.getBean(ReactiveLockTemplate.class);
		LockRequest request = LockRequest.of("order", 8);
		Flux<Lease> leases = Flux.concat(locks.acquire(request).doOnNext(Lease::releaseAsync),
				locks.execute(request, Mono::just), locks.executeMany(request, Mono::just),
				locks.acquireAll(List.of(request))
					.doOnNext((all) -> all.releaseAsync())
					.map((all) -> all.lease(request.key())),
				locks.executeAll(List.of(request), (all) -> Mono.just(all.lease(request.key()))),
				locks.executeAllMany(List.of(request), (all) -> Mono.just(all.lease(request.key()))));
		Mono<List<String>> tenants = leases.map((lease) -> lease.key().tenant()).collectList();
		assertThat(tenants.contextWrite(tenant("acme")).block()).hasSize(6).containsOnly("acme");
		Context later = Context.of("tenant", Mono.just("globex").delayElement(Duration.ofMillis(1)));
		assertThat(tenants.contextWrite(later).block()).hasSize(6).containsOnly("globex");
		assertThatIllegalStateException()
			.isThrownBy(tenants.contextWrite(Context.of("tenant", Mono.error(new ArithmeticException())))::block)
			.withMessageContaining("'order:8'")
			.withCauseInstanceOf(ArithmeticException.class);
	}

	@Test
	void tenantOfTheThreadIsCapturedAtSubscription() {
		for (boolean sameThread : List.of(true, false)) {
			CompletableFuture<String> empty = new CompletableFuture<>();
			CompletableFuture<String> tenant = TenantApplication.as("acme",
					() -> context.getBean(ReactiveLockTemplate.class)
						.acquire(LockRequest.of("order", 11))
						.doOnNext(Lease::releaseAsync)
						.map((lease) -> lease.key().tenant())
						.contextWrite(Context.of("tenant", Mono.fromFuture(empty)))
						.toFuture());
			Runnable complete = () -> TenantApplication.as("globex", () -> empty.complete(null));
			(sameThread ? CompletableFuture.runAsync(complete, Runnable::run) : CompletableFuture.runAsync(complete))
				.join();
			assertThat(tenant).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo("acme");
		}
	}

	@Test
	void endpointReleasesTheLockOfOneTenant() {
		LocksEndpoint endpoint = TestEndpoints.create(this.engine, "test", List.of(), (event) -> {
		});
		Lease acme = this.engine.acquire(LockRequest.of("order", 9).forTenant("acme"));
		try (Lease globex = this.engine.acquire(LockRequest.of("order", 9).forTenant("globex"))) {
			assertThat(endpoint.lock(new String[] { "order", "@tenant=acme", "9" }, null, null).local()).hasSize(1);
			assertThat(endpoint.forceRelease(new String[] { "order:@tenant=acme:9" }, acme.fencingToken(), null, null)
				.result()).isEqualTo(Result.RELEASED);
			assertThat(globex.isHeld()).isTrue();
		}
		finally {
			acme.release();
		}
	}

	@Test
	void locksOfShedLockAndSpringIntegrationAreGlobal() {
		SimpleLock job = new DistributedLockProvider(this.engine)
			.lock(new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(1), Duration.ZERO))
			.orElseThrow();
		Lock leader = new DistributedLockRegistry(this.engine, "integration").obtain("leader");
		leader.lock();
		assertThat(this.engine.held()).extracting((held) -> held.key().id())
			.containsExactlyInAnyOrder("shedlock:report", "integration:leader");
		leader.unlock();
		job.unlock();
	}

	@Test
	void locksOfCachesAreGlobal() {
		SimpleCacheManager manager = new SimpleCacheManager();
		Cache local = new ConcurrentMapCache("books");
		manager.setCaches(List.of(mock(Cache.class, AdditionalAnswers.delegatesTo(local))));
		manager.afterPropertiesSet();
		Cache cache = new LockingCaches(this.engine, "cache", Set.of(), OnLockFailure.THROW, Runnable::run)
			.decorate(manager)
			.getCache("books");
		assertThat(cache.get("isbn", () -> this.engine.held().get(0).key().id())).isEqualTo("cache:books:isbn");
	}

	@Test
	void customTemplateThatIgnoresTheResolverFailsAtStartup() {
		ApplicationContextRunner runner = new ApplicationContextRunner().withUserConfiguration(TenantApplication.class);
		Supplier<LockEngine.Builder> engine = () -> LockEngine.builder()
			.store(InMemoryLockServer.create().connect("a"));
		runner.withBean(LockTemplate.class, () -> engine.get().build())
			.run((failed) -> assertThat(failed).getFailure().hasMessageContaining("tenantResolver(...)"));
		runner.withBean(LockTemplate.class, () -> engine.get().tenantResolver(new Resolver()).build())
			.run((started) -> assertThat(started).hasNotFailed());
	}

	@EnableWebFlux
	@Configuration(proxyBeanMethods = false)
	static class Web {

		@Bean
		Checkout checkout(Orders orders) {
			return new Checkout(orders);
		}

		@Bean
		WebFilter tenantFilter() {
			return (exchange, chain) -> chain.filter(exchange)
				.contextWrite(tenant(exchange.getRequest().getQueryParams().getFirst("tenant")));
		}

	}

	@RestController
	static class Checkout {

		private final Orders orders;

		private final List<Thread> entered = new CopyOnWriteArrayList<>();

		private volatile CompletableFuture<String> finish;

		Checkout(Orders orders) {
			this.orders = orders;
		}

		private CompletableFuture<String> enter() {
			this.entered.add(Thread.currentThread());
			return this.finish;
		}

		String work() {
			return enter().join();
		}

		@GetMapping("/mvc/{id}")
		String mvc(@PathVariable("id") long id) {
			return this.orders.pay(id, this::work);
		}

		@GetMapping("/webflux/{id}")
		Mono<String> webFlux(@PathVariable("id") long id) {
			return this.orders.payReactively(id, Mono.fromFuture(this::enter)).defaultIfEmpty("busy");
		}

	}

}
