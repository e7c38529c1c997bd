package io.distributedlock.boot.autoconfigure.web;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.FakeLocks;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.MessageSource;
import org.springframework.context.support.StaticMessageSource;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.test.web.reactive.server.EntityExchangeResult;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.client.MockMvcWebTestClient;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.reactive.config.DelegatingWebFluxConfiguration;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.config.annotation.DelegatingWebMvcConfiguration;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the responses that lock exceptions receive in Spring MVC and WebFlux.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("all")
class LockProblemDetailsTests {

	private static final String PREFIX = "distributed-lock.problem-details.";

	private static final LockKey KEY = LockKey.of("secret-name", "secret-key");

	@ParameterizedTest
	@EnumSource
	@Tag("gate")
	void eachFailureHasItsStatusAndRevealsNothing(Stack stack, CapturedOutput output) {
		stack.run(List.of(), List.of(), (client) -> {
			for (Reason reason : Reason.values()) {
				boolean contention = reason == Reason.BUSY || reason == Reason.TIMED_OUT;
				expect(client, rejection(reason), contention ? 409 : 503, contention ? null : "5");
			}
			expect(client, new DeadlockDetectedException(KEY, List.of()), 409, null);
			expect(client, new CompletionException(rejection(Reason.BUSY)), 409, null);
			expect(client, outage(), 503, "5");
			expect(client, loss(), 500, null);
		});
		assertThat(output).contains("secret-host", "A request failed: Deadlock",
				"A request failed and may have been processed");
	}

	@Test
	void warningsOfAnOutageAreRateLimited(CapturedOutput output) {
		Stack.MVC.run(List.of(), List.of(), (client) -> {
			for (int i = 0; i < 50; i++) {
				expect(client, outage(), 503, "5");
			}
		});
		assertThat(output.getAll().lines().filter((line) -> line.contains("A request failed"))).hasSize(20);
	}

	@ParameterizedTest
	@EnumSource
	void statusesAndRetryAfterAreConfigurable(Stack stack) {
		stack.run(List.of("contention-status=429", "unavailable-status=599", "lost-status=409", "retry-after=1500ms"),
				List.of(), (client) -> {
					expect(client, rejection(Reason.BUSY), 429, "2");
					expect(client, outage(), 599, "2");
					expect(client, loss(), 409, null);
				});
	}

	@ParameterizedTest
	@EnumSource
	void detailIsResolvedInTheLocaleOfTheRequest(Stack stack) {
		stack.run(List.of(), List.of(), (client) -> {
			client.get()
				.uri("/order")
				.header("Accept-Language", "zh")
				.exchange()
				.expectStatus()
				.isEqualTo(409)
				.expectBody()
				.jsonPath("$.detail")
				.isEqualTo("请勿重复提交");
			client.get()
				.uri("/order")
				.header("Accept-Language", "en")
				.exchange()
				.expectBody()
				.jsonPath("$.detail")
				.isEqualTo("Already submitted");
			client.fail(outage()).expectBody().jsonPath("$.detail").isEqualTo("Back soon");
		});
	}

	@ParameterizedTest
	@EnumSource
	void handlersAndExceptionsOfTheApplicationTakePrecedence(Stack stack, CapturedOutput output) {
		stack.run(List.of(), List.of(ContentionAdvice.class), (client) -> {
			client.fail(rejection(Reason.BUSY)).expectStatus().isEqualTo(423);
			client.fail(new ResponseStatusException(HttpStatus.GONE, "gone", outage())).expectStatus().isEqualTo(410);
			expect(client, outage(), 503, "5");
		});
		assertThat(output).doesNotContain("also handles lock exceptions");
	}

	@ParameterizedTest
	@EnumSource
	void responseStatusOfAnExceptionTakesPrecedence(Stack stack) {
		stack.run(List.of(), List.of(), (client) -> {
			client.fail(new LockedException()).expectStatus().isEqualTo(423);
			client.fail(new GoneException(rejection(Reason.BUSY))).expectStatus().isEqualTo(410);
			client.fail(new GoneException(outage())).expectStatus().isEqualTo(410);
		});
	}

	@ParameterizedTest
	@EnumSource
	void resolversAndWebExceptionHandlersOfTheApplicationTakePrecedence(Stack stack) {
		stack.run(List.of(), List.of(ContentionResolver.class), (client) -> {
			client.fail(rejection(Reason.BUSY)).expectStatus().isEqualTo(423).expectBody().isEmpty();
			expect(client, outage(), 503, "5");
		});
	}

	@ParameterizedTest
	@EnumSource
	void handlerForAllExceptionsIsReportedWithARemedyThatWorks(Stack stack, CapturedOutput output) {
		stack.run(List.of(), List.of(CatchAllAdvice.class),
				(client) -> client.fail(outage()).expectStatus().isEqualTo(400));
		assertThat(output).contains("CatchAllAdvice.handle also handles lock exceptions",
				"problems.toResponse(ex, locale)");
		stack.run(List.of(), List.of(DelegatingAdvice.class), (client) -> {
			expect(client, outage(), 503, "5");
			client.fail(new IllegalStateException()).expectStatus().isEqualTo(400);
			client.fail(new IllegalStateException(outage())).expectStatus().isEqualTo(400);
		});
		assertThat(output.getAll()).containsOnlyOnce("also handles lock exceptions");
	}

	@ParameterizedTest
	@EnumSource
	void handlerForAllExceptionsIsNotReportedIfAnEarlierAdviceHandlesLockExceptions(Stack stack,
			CapturedOutput output) {
		stack.run(List.of(), List.of(CatchAllAdvice.class, FirstLockAdvice.class),
				(client) -> client.fail(outage()).expectStatus().isEqualTo(423));
		assertThat(output).doesNotContain("also handles lock exceptions");
	}

	@Test
	void handlerForAllExceptionsIsReportedIfOtherAdviceIsLaterOrIncomplete(CapturedOutput output) {
		Stack.MVC.run(List.of(), List.of(CatchAllAdvice.class, LockAdvice.class),
				(client) -> client.fail(outage()).expectStatus().isEqualTo(400));
		Stack.MVC.run(List.of(), List.of(ContentionAdvice.class, CatchAllAdvice.class),
				(client) -> client.fail(outage()).expectStatus().isEqualTo(400));
		assertThat(output.getAll().lines()).filteredOn((line) -> line.contains("also handles lock exceptions"))
			.hasSize(2);
	}

	@Test
	void canBeDisabled() {
		Stack.configure(new WebApplicationContextRunner(), List.of("enabled=false"), List.of())
			.run((context) -> assertThat(context).doesNotHaveBean(MvcLockExceptionHandler.class));
	}

	@Test
	void statusThatIsNotAnErrorFailsStartup() {
		Stack.configure(new WebApplicationContextRunner(), List.of("contention-status=200"), List.of())
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.hasMessageContaining("contention-status is 200"));
	}

	private static void expect(Client client, RuntimeException failure, int status, String retryAfter) {
		EntityExchangeResult<String> result = client.fail(failure)
			.expectStatus()
			.isEqualTo(status)
			.expectHeader()
			.contentTypeCompatibleWith(MediaType.APPLICATION_PROBLEM_JSON)
			.expectBody(String.class)
			.returnResult();
		assertThat(result.getResponseHeaders().getFirst("Retry-After")).isEqualTo(retryAfter);
		assertThat(result.getResponseBody()).contains("\"status\":" + status)
			.doesNotContain("secret", "\"earlierCallCompleted\":true");
	}

	private static LockNotAcquiredException rejection(Reason reason) {
		return new LockNotAcquiredException(KEY, reason, Duration.ZERO, "secret-holder", "secret-holder");
	}

	private static LockStoreException outage() {
		return new LockStoreException(KEY, "secret-host", new IOException("Connection reset by peer"));
	}

	private static LockLostException loss() {
		return new LockLostException(KEY, LossReason.EXPIRED, 1, "secret");
	}

	enum Stack {

		MVC, WEBFLUX;

		void run(List<String> properties, List<Class<?>> advice, Consumer<Client> test) {
			if (this == MVC) {
				configure(new WebApplicationContextRunner(), properties, advice)
					.withUserConfiguration(DelegatingWebMvcConfiguration.class)
					.run((context) -> test
						.accept(new Client(context, MockMvcWebTestClient.bindToApplicationContext(context).build())));
			}
			else {
				configure(new ReactiveWebApplicationContextRunner(), properties, advice)
					.withUserConfiguration(DelegatingWebFluxConfiguration.class)
					.run((context) -> test
						.accept(new Client(context, WebTestClient.bindToApplicationContext(context).build())));
			}
		}

		static <R extends AbstractApplicationContextRunner<R, ?, ?>> R configure(R runner, List<String> properties,
				List<Class<?>> advice) {
			return runner.withUserConfiguration(advice.toArray(Class<?>[]::new))
				.withUserConfiguration(Shop.class)
				.withBean(FakeLocks.class)
				.withBean("messageSource", MessageSource.class, Stack::messages)
				.withPropertyValues(properties.stream().map(PREFIX::concat).toArray(String[]::new))
				.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class,
						DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
						LockProblemDetailsAutoConfiguration.class));
		}

		private static MessageSource messages() {
			StaticMessageSource messages = new StaticMessageSource();
			messages.addMessage("order.duplicate", Locale.CHINESE, "请勿重复提交");
			messages.addMessage("order.duplicate", Locale.ENGLISH, "Already submitted");
			messages.addMessage(PREFIX + "unavailable", Locale.ENGLISH, "Back soon");
			return messages;
		}

	}

	record Client(ApplicationContext context, WebTestClient http) {

		WebTestClient.RequestHeadersUriSpec<?> get() {
			this.context.getBean(FakeLocks.class).failWith(rejection(Reason.BUSY));
			return this.http.get();
		}

		WebTestClient.ResponseSpec fail(RuntimeException failure) {
			this.context.getBean(Shop.class).failWith(failure);
			return this.http.get().uri("/fail").header("Accept-Language", "en").exchange();
		}

	}

	@RestController
	static class Shop {

		private volatile RuntimeException failure;

		void failWith(RuntimeException failure) {
			this.failure = failure;
		}

		@GetMapping("/fail")
		String fail() {
			throw this.failure;
		}

		@GetMapping("/order")
		@DistributedLock(name = "secret-name", message = "order.duplicate")
		String order() {
			return "ordered";
		}

	}

	@SuppressWarnings("serial")
	@ResponseStatus(HttpStatus.LOCKED)
	static class LockedException extends LockNotAcquiredException {

		LockedException() {
			super(KEY, Reason.BUSY, Duration.ZERO, "");
		}

	}

	@SuppressWarnings("serial")
	@ResponseStatus(HttpStatus.GONE)
	static class GoneException extends RuntimeException {

		GoneException(LockException cause) {
			super(cause);
		}

	}

	static class ContentionResolver implements HandlerExceptionResolver, WebExceptionHandler {

		@Override
		public ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response, Object handler,
				Exception ex) {
			if (!(ex instanceof LockNotAcquiredException)) {
				return null;
			}
			response.setStatus(423);
			return new ModelAndView();
		}

		@Override
		public Mono<Void> handle(ServerWebExchange exchange, Throwable ex) {
			if (!(ex instanceof LockNotAcquiredException)) {
				return Mono.error(ex);
			}
			exchange.getResponse().setStatusCode(HttpStatus.LOCKED);
			return exchange.getResponse().setComplete();
		}

	}

	@RestControllerAdvice
	static class ContentionAdvice {

		@ExceptionHandler(LockNotAcquiredException.class)
		ResponseEntity<Void> handle() {
			return ResponseEntity.status(423).build();
		}

	}

	@RestControllerAdvice
	static class LockAdvice {

		@ExceptionHandler(LockException.class)
		ResponseEntity<Void> handle() {
			return ResponseEntity.status(423).build();
		}

	}

	@Order(0)
	@RestControllerAdvice
	static class FirstLockAdvice extends LockAdvice {

	}

	@RestControllerAdvice
	static class CatchAllAdvice {

		@ExceptionHandler(Exception.class)
		ResponseEntity<Void> handle() {
			return ResponseEntity.status(400).build();
		}

	}

	@RestControllerAdvice
	static class DelegatingAdvice extends CatchAllAdvice {

		private final LockProblemDetails problems;

		DelegatingAdvice(LockProblemDetails problems) {
			this.problems = problems;
		}

		@ExceptionHandler(LockException.class)
		ResponseEntity<ProblemDetail> handleLock(LockException ex, Locale locale) {
			return this.problems.toResponse(ex, locale);
		}

	}

}
