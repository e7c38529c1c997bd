package io.distributedlock.boot3;

import java.time.Duration;
import java.util.Locale;

import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetails;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.autoconfigure.web.reactive.WebFluxTest;
import org.springframework.boot.test.autoconfigure.web.servlet.WebMvcTest;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests an exception handler that injects {@link LockProblemDetails}, in contexts that do
 * not enable locking.
 */
@Tag("gate")
class DelegatingHandlerTests {

	@Nested
	@WebMvcTest
	@ContextConfiguration(classes = { Busy.class, Errors.class })
	class MvcSlice {

		@Test
		void contentionIsAConflict(@Autowired MockMvcTester web) {
			assertThat(web.get().uri("/busy")).hasStatus(409);
		}

	}

	@Nested
	@WebFluxTest
	@ContextConfiguration(classes = { Busy.class, Errors.class })
	class WebFluxSlice {

		@Test
		void contentionIsAConflict(@Autowired WebTestClient web) {
			web.get().uri("/busy").exchange().expectStatus().isEqualTo(409);
		}

	}

	@RestController
	static class Busy {

		@GetMapping("/busy")
		String busy() {
			throw new LockNotAcquiredException(LockKey.of("room"), Reason.BUSY, Duration.ZERO, "");
		}

	}

	@RestControllerAdvice
	record Errors(LockProblemDetails problems) {

		@ExceptionHandler(LockException.class)
		ResponseEntity<ProblemDetail> handleLock(LockException ex, Locale locale) {
			return this.problems.toResponse(ex, locale);
		}

		@ExceptionHandler(Exception.class)
		ProblemDetail handleOther() {
			return ProblemDetail.forStatus(500);
		}

	}

}
