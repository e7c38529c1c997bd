package io.distributedlock.boot.test.autoconfigure;

import java.time.Duration;
import java.util.Locale;

import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetails;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetailsAutoConfiguration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webflux.test.autoconfigure.AutoConfigureWebFlux;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.test.context.ContextConfiguration;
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

	@Test
	void contextWithoutAWebServerStarts() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockProblemDetailsAutoConfiguration.class))
			.withBean(Errors.class)
			.run((context) -> assertThat(context).hasSingleBean(Errors.class));
	}

	@Test
	void webFluxSliceImportsTheResponses() {
		assertThat(ImportCandidates.load(AutoConfigureWebFlux.class, null).getCandidates())
			.contains(LockProblemDetailsAutoConfiguration.class.getName());
	}

	@Nested
	@WebMvcTest
	@ContextConfiguration(classes = { Busy.class, Errors.class })
	class MvcSlice {

		@Test
		void contentionIsAConflict(@Autowired MockMvcTester web) {
			assertThat(web.get().uri("/busy")).hasStatus(409);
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
