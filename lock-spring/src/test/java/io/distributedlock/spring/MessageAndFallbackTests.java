package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.method.FallbackMethods;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.support.StaticMessageSource;
import org.springframework.core.NestedExceptionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests for the attributes {@code message} and {@code fallback}, with a real engine.
 */
class MessageAndFallbackTests extends LockedProxies {

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	private Lease other;

	@BeforeEach
	void holdTheLock() {
		StaticMessageSource messages = new StaticMessageSource();
		messages.setUseCodeAsDefaultMessage(true);
		messages.addMessage("busy", Locale.GERMAN, "Besetzt");
		this.beans.registerSingleton("messageSource", messages);
		this.beans.registerBeanDefinition("responses", new RootBeanDefinition(Responses.class));
		this.other = this.engine.acquire(LockRequest.of("shop").withOwner(LockOwner.create("other")));
	}

	@AfterEach
	void releaseTheLock() {
		this.other.close();
	}

	@Test
	void everyKindOfMethodCarriesTheMessage() {
		Messages shop = locked(new Messages(), this.engine);
		assertThat(message(shop::blocking)).isEqualTo("Besetzt");
		assertThat(message(() -> shop.future().join())).isEqualTo("Besetzt");
		assertThat(message(() -> shop.mono().block())).isEqualTo("Besetzt");
		assertThat(message(() -> shop.flux().blockLast())).isEqualTo("Besetzt");
		assertThat(shop.withFallback()).isEqualTo("Besetzt");
	}

	@Test
	void messageWithoutAnEntryIsTheTextItself() {
		assertThat(message(locked(new Messages(), this.engine)::literal)).isEqualTo("Don't click {twice}");
	}

	@Test
	void codeInBracesWithoutAnEntryIsNotShown() {
		Messages shop = locked(new Messages(), this.engine);
		assertThat(message(shop::missing)).isNull();
	}

	@Test
	void messageIsThatOfTheLockThatWasNotAcquired() {
		Messages shop = locked(new Messages(), this.engine);
		assertThat(message(shop::twoLocks)).isEqualTo("second");
		assertThat(message(
				() -> shop.around(() -> this.engine.acquire(LockRequest.of("shop").withWaitTime(Duration.ZERO)))))
			.isNull();
	}

	@Test
	void rejectionThatIsNotContentionHasNoMessage() {
		FakeLocks locks = new FakeLocks();
		locks.failWith(new LockNotAcquiredException(LockKey.of("shop"), Reason.SHUTTING_DOWN, Duration.ZERO, ""));
		assertThat(message(locked(new Messages(), locks)::blocking)).isNull();
	}

	@Test
	void asynchronousFallbackWithoutAResultDoesNotHideAShutdown() {
		FakeLocks locks = new FakeLocks();
		LockNotAcquiredException stopping = new LockNotAcquiredException(LockKey.of("shop"), Reason.SHUTTING_DOWN,
				Duration.ZERO, "");
		locks.failWith(stopping);
		Throwable ofFuture = catchThrowable(() -> locked(new Listeners(), locks).future().join());
		assertThat(NestedExceptionUtils.getMostSpecificCause(ofFuture)).isSameAs(stopping);
		assertThat(catchThrowable(() -> locked(new Listeners(), locks).mono().block())).isSameAs(stopping);
		assertThat(locked(new Listeners(), this.engine).future().join()).isNull();
		assertThat(locked(new Listeners(), this.engine).mono().block()).isNull();
	}

	@Test
	void fallbackMayOmitTheParameters() {
		Fallbacks shop = locked(new Fallbacks(), this.engine);
		assertThat(shop.withoutParameters(1)).isEqualTo("sorry");
		assertThat(shop.withException(1).block()).isEqualTo("BUSY");
	}

	@Test
	void fallbackMayBeInAnotherBeanThatIsCreatedWhenItIsNeeded() {
		Fallbacks shop = locked(new Fallbacks(), this.engine);
		assertThat(this.beans.containsSingleton("responses")).isFalse();
		assertThat(shop.inBean(7)).isEqualTo("busy 7");
		assertThat(shop.inBeanWithoutParameters(7).join()).isEqualTo("later");
	}

	@Test
	void fallbackBeanMayBecomeAJdkProxyAfterStartup() {
		Fallbacks shop = locked(new Fallbacks(), this.engine);
		this.beans.addBeanPostProcessor(new BeanPostProcessor() {

			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				return new ProxyFactory(bean).getProxy();
			}

		});
		assertThat(AopUtils.isJdkDynamicProxy(this.beans.getBean("responses"))).isTrue();
		assertThat(shop.inBean(7)).isEqualTo("busy 7");
		assertThat(shop.inBeanWithoutParameters(7).join()).isEqualTo("later");
	}

	@Test
	void overloadWithoutTheParametersDoesNotHandleAnOutageBesideACompleteFallback() {
		FakeLocks locks = new FakeLocks();
		locks.failWith(new LockStoreException(null, "down", null));
		Fallbacks shop = locked(new Fallbacks(), locks);
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> shop.overloaded(1));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> shop.withoutParameters(1));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			@nothing.busy     | which does not exist
			@responses.absent | there is no fallback method
			@responses.hidden | is private
			@shop.inBean      | incompatible parameters or an incompatible return type
			@responses.later  | incompatible parameters or an incompatible return type
			""")
	void unusableFallbackInAnotherBeanIsRejected(String reference, String problem) throws Exception {
		this.beans.registerBeanDefinition("shop", new RootBeanDefinition(Fallbacks.class));
		Method method = Fallbacks.class.getDeclaredMethod("inBean", int.class);
		assertThatExceptionOfType(AnnotationProblem.class)
			.isThrownBy(() -> FallbackMethods.find(reference, method, Fallbacks.class, this.beans))
			.satisfies((ex) -> assertThat(ex.problem()).contains(problem));
	}

	private static String message(ThrowingCallable call) {
		Throwable thrown = catchThrowable(call);
		return ((LockNotAcquiredException) ((thrown instanceof CompletionException) ? thrown.getCause() : thrown))
			.userMessage(Locale.GERMAN);
	}

	@SuppressWarnings("unchecked")
	private <T> T locked(T target, LockTemplate locks) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS,
				(name) -> LockSettings.NONE.withWaitTime(Duration.ZERO), OnActiveTransaction.DEFER, true, null);
		DefaultDistributedLockAdvisor advisor = new DefaultDistributedLockAdvisor(() -> locks, () -> settings,
				(text) -> text, () -> false, List::of);
		advisor.setBeanFactory(this.beans);
		ProxyFactory factory = new ProxyFactory(target);
		factory.addAdvisor(advisor);
		return (T) factory.getProxy();
	}

	static class Messages {

		@DistributedLock(name = "shop", message = "busy")
		void blocking() {
		}

		@DistributedLock(name = "shop", message = "{busy}")
		CompletableFuture<String> future() {
			return CompletableFuture.completedFuture("ran");
		}

		@DistributedLock(name = "shop", message = "busy")
		Mono<String> mono() {
			return Mono.just("ran");
		}

		@DistributedLock(name = "shop", message = "busy")
		Flux<String> flux() {
			return Flux.just("ran");
		}

		@DistributedLock(name = "shop", message = "busy", fallback = "text")
		String withFallback() {
			return "ran";
		}

		String text(LockNotAcquiredException ex) {
			return ex.userMessage(Locale.GERMAN);
		}

		@DistributedLock(name = "shop", message = "Don't click {twice}")
		void literal() {
		}

		@DistributedLock(name = "shop", message = "{missing}")
		void missing() {
		}

		@DistributedLock(name = "free", message = "first")
		@DistributedLock(name = "shop", message = "second")
		void twoLocks() {
		}

		@DistributedLock(name = "free", message = "outer")
		void around(Runnable body) {
			body.run();
		}

	}

	static class Fallbacks {

		@DistributedLock(name = "shop", fallback = "sorry")
		String withoutParameters(int id) {
			return "ran";
		}

		String sorry() {
			return "sorry";
		}

		@DistributedLock(name = "shop", fallback = "reason")
		Mono<String> withException(int id) {
			return Mono.just("ran");
		}

		Mono<String> reason(LockNotAcquiredException ex) {
			return Mono.just(ex.reason().name());
		}

		@DistributedLock(name = "shop", fallback = "@responses.busy")
		String inBean(int id) {
			return "ran";
		}

		@DistributedLock(name = "shop", fallback = "responses::later")
		CompletableFuture<String> inBeanWithoutParameters(int id) {
			return CompletableFuture.completedFuture("ran");
		}

		@DistributedLock(name = "shop", fallback = "describe")
		String overloaded(int id) {
			return "ran";
		}

		String describe(int id, LockNotAcquiredException ex) {
			return describe(ex);
		}

		String describe(LockException ex) {
			return "contention";
		}

	}

	interface Later {

		CompletableFuture<String> later();

	}

	static class Responses implements Later {

		String busy(int id, LockException ex) {
			return hidden() + id;
		}

		@Override
		public CompletableFuture<String> later() {
			return CompletableFuture.completedFuture("later");
		}

		private String hidden() {
			return "busy ";
		}

	}

	static class Listeners {

		@DistributedLock(name = "shop", waitTime = "0s", fallback = "completed")
		public CompletableFuture<Void> future() {
			throw new AssertionError();
		}

		@DistributedLock(name = "shop", waitTime = "0s", fallback = "empty")
		public Mono<Void> mono() {
			throw new AssertionError();
		}

		CompletableFuture<Void> completed() {
			return CompletableFuture.completedFuture(null);
		}

		Mono<Void> empty() {
			return Mono.empty();
		}

	}

}
