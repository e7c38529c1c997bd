package io.distributedlock.boot.autoconfigure.tenant;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.boot.autoconfigure.engine.MockedLocks;
import io.distributedlock.boot.autoconfigure.engine.TenantResolverCheck;
import io.distributedlock.boot.autoconfigure.tenant.TenantApplication.Orders;
import io.distributedlock.boot.autoconfigure.tenant.TenantApplication.Resolver;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.then;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.spy;

/**
 * Tests for tenants with templates that the application or its tests supply.
 */
@Tag("gate")
class TenantTemplatesTests {

	private final InheritableThreadLocal<String> inherited = new InheritableThreadLocal<>();

	private static LockEngine engine(LockTenantResolver resolver) {
		return LockEngine.builder().store(InMemoryLockServer.create().connect("a")).tenantResolver(resolver).build();
	}

	private static Orders orders(LockTemplate locks) {
		return orders(locks, false);
	}

	private static Orders orders(LockTemplate locks, boolean virtual) {
		AspectSettings settings = new AspectSettings(true, LockSettings.NONE, (name) -> LockSettings.NONE,
				OnActiveTransaction.REJECT, false, null);
		ProxyFactory factory = new ProxyFactory(new Orders());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> MockedLocks.orStandIn(locks), () -> settings,
				(text) -> text, () -> virtual, List::of));
		return (Orders) factory.getProxy();
	}

	private static void check(LockTemplate primary, LockTemplate secondary) {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		RootBeanDefinition definition = new RootBeanDefinition(LockTemplate.class, () -> primary);
		definition.setPrimary(true);
		beans.registerBeanDefinition("primary", definition);
		beans.registerSingleton("secondary", secondary);
		beans.preInstantiateSingletons();
		new TenantResolverCheck(beans).check(new Application(List.of(), List.of())).forEach((finding) -> {
			throw new IllegalStateException(finding.problem() + " " + finding.action());
		});
	}

	@Test
	void primaryTemplateMustUseTheResolver() {
		try (LockEngine scoped = engine(() -> "acme"); LockEngine plain = engine(null)) {
			assertThatIllegalStateException().isThrownBy(() -> check(plain, scoped))
				.withMessageContaining("tenantResolver(...)");
			assertThatNoException().isThrownBy(() -> check(scoped, plain));
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void methodThreadDoesNotInheritATenant(boolean virtual) {
		this.inherited.set("acme");
		try (LockEngine engine = engine(this.inherited::get)) {
			Orders orders = orders(engine, virtual);
			CompletableFuture<String> nested = orders.payLater(1, () -> orders.pay(2, () -> Orders.tenantOfLease(2)));
			assertThat(nested.exceptionally(Throwable::getMessage).join()).contains("finds no tenant on the thread");
		}
		finally {
			this.inherited.remove();
		}
	}

	@Test
	void methodThreadInheritsNoVariablesWithoutAResolver() {
		this.inherited.set("value");
		try (LockEngine engine = engine(null)) {
			assertThat(orders(engine).payLater(1, this.inherited::get).join()).isNull();
		}
		finally {
			this.inherited.remove();
		}
	}

	@Test
	void mockedEngineRecordsOnlyTheAcquisition() {
		LockEngine engine = mock(LockEngine.class);
		assertThat(orders(engine).pay(1, () -> "paid")).isEqualTo("paid");
		then(engine).should().acquire(any());
		then(engine).shouldHaveNoMoreInteractions();
	}

	@Test
	void spyIsNotAskedForItsResolver() {
		try (LockEngine engine = spy(engine(null))) {
			assertThat(orders(engine).pay(1, () -> "paid")).isEqualTo("paid");
			then(engine).should(never()).tenantResolver();
		}
	}

	@Test
	void spyScopesKeysToTheTenantOfTheSubscriber() {
		try (LockEngine engine = spy(engine(new Resolver()))) {
			assertThat(orders(engine).stream(1).contextWrite(Context.of("tenant", Mono.just("acme"))).blockLast())
				.isEqualTo("acme");
		}
	}

}
