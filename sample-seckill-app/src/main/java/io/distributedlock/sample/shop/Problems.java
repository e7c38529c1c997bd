package io.distributedlock.sample.shop;

import java.net.URI;
import java.time.Duration;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.sample.run.RunInProgressException;
import org.jspecify.annotations.Nullable;
import org.redisson.client.RedisException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;

/**
 * Answers errors as problem details (RFC 9457). Contention, outage and loss are three
 * different answers, since the client should do three different things.
 * <p>
 * Messages of locks and of the database name keys and servers: they go to the log, never
 * into an answer. Only the shop's own messages are written for its customers.
 */
@RestControllerAdvice
@Order(Ordered.HIGHEST_PRECEDENCE)
public class Problems extends ResponseEntityExceptionHandler {

	/** The explanation for an outage of the lock store. */
	public static final String NO_LOCK_STORE = "The lock store is not responding, so nothing was changed."
			+ " Check /actuator/health, and try again when the store is available.";

	/** The explanation for an outage of the database. */
	public static final String NO_DATABASE = "The database is not responding."
			+ " Check /actuator/health, and try again when the database is available.";

	private static final Logger log = LoggerFactory.getLogger(Problems.class);

	private static final Duration SOON = Duration.ofSeconds(1);

	private static final Duration LATER = Duration.ofSeconds(5);

	Problems() {
	}

	@ExceptionHandler
	ResponseEntity<ProblemDetail> refused(ShopException ex) {
		return switch (ex) {
			case ShopException.StaleToken _ -> {
				log.warn("Rejected a stale fencing token: {}", ex.getMessage());
				yield problem(HttpStatus.CONFLICT, "stale-token", "Stale fencing token",
						"Another request acquired the lock in the meantime. The order was not created. Try again.");
			}
			case ShopException.SoldOut _ -> problem(HttpStatus.CONFLICT, "sold-out", "Sold out", ex.getMessage());
			case ShopException.BoughtAlready _ ->
				problem(HttpStatus.CONFLICT, "bought-already", "Already purchased", ex.getMessage());
			case ShopException.IdReused _ ->
				problem(HttpStatus.CONFLICT, "id-reused", "The id is already in use", ex.getMessage());
			case ShopException.TooManyRequests limit -> retryAfter(limit.window(),
					problem(HttpStatus.TOO_MANY_REQUESTS, "rate-limited", "Too many requests", ex.getMessage()));
			case ShopException.NotFound _ -> problem(HttpStatus.NOT_FOUND, "not-found", "Not found", ex.getMessage());
			case ShopException.UnknownProduct _ ->
				problem(HttpStatus.NOT_FOUND, "unknown-product", "Unknown product", ex.getMessage());
		};
	}

	@ExceptionHandler
	ResponseEntity<ProblemDetail> invalid(InvalidRequestException ex) {
		return problem(HttpStatus.BAD_REQUEST, "invalid-request", "Invalid request", ex.getMessage());
	}

	@ExceptionHandler
	ResponseEntity<ProblemDetail> runInProgress(RunInProgressException ex) {
		return problem(HttpStatus.CONFLICT, "run-in-progress", "Run in progress", ex.getMessage());
	}

	/**
	 * Contention: the same request may succeed a moment later. Who could not have been
	 * served in time was told so at once, and has cost next to nothing.
	 */
	@ExceptionHandler
	ResponseEntity<ProblemDetail> busy(LockNotAcquiredException ex) {
		boolean shed = ex.reason() == LockNotAcquiredException.Reason.PREDICTED_TIMEOUT;
		return retryable(shed ? "shed" : "busy", "Too many buyers",
				"Too many requests are waiting. Try again in a moment.", SOON);
	}

	/** A mistake in the order of locks. The others have gone on, so another try helps. */
	@ExceptionHandler
	ResponseEntity<ProblemDetail> deadlock(DeadlockDetectedException ex) {
		log.error("Deadlock detected", ex);
		return retryable("deadlock", "Deadlock", "Try again in a moment.", SOON);
	}

	/** Outage of the Redis that has the cache and the rate limit. */
	@ExceptionHandler({ RedisConnectionFailureException.class, QueryTimeoutException.class, RedisException.class })
	ResponseEntity<ProblemDetail> noRedis(RuntimeException ex) {
		log.warn("Redis is unavailable", ex);
		return retryable("redis-unavailable", "Redis is unavailable",
				"Redis is not responding. Check /actuator/health, and try again when Redis is available.", LATER);
	}

	/** Outage of the lock store: without the lock nothing was sold. */
	@ExceptionHandler
	ResponseEntity<ProblemDetail> outage(LockStoreException ex) {
		log.warn("Rejected a request because the lock store is unavailable", ex);
		return retryable("lock-store-unavailable", "The lock store is unavailable", NO_LOCK_STORE, LATER);
	}

	/**
	 * Loss: the order was rolled back, unless it had been committed before anybody knew.
	 */
	@ExceptionHandler
	ResponseEntity<ProblemDetail> lost(LockLostException ex) {
		log.warn("The lock of an order was lost", ex);
		return problem(HttpStatus.CONFLICT, "lock-lost", "The lock was lost",
				"The order may not have been created. Check your orders before you try again.");
	}

	/**
	 * Outage of the database. If its connection broke within an order, it is the rollback
	 * that fails last. Who asks again gets no second item.
	 */
	@ExceptionHandler({ CannotCreateTransactionException.class, DataAccessResourceFailureException.class,
			TransactionSystemException.class })
	ResponseEntity<ProblemDetail> noDatabase(RuntimeException ex) {
		log.warn("The database is unavailable", ex);
		return retryable("database-unavailable", "The database is unavailable", NO_DATABASE, LATER);
	}

	@ExceptionHandler(RuntimeException.class)
	ResponseEntity<ProblemDetail> unexpected(RuntimeException ex) {
		log.error("Unexpected failure", ex);
		return problem(HttpStatus.INTERNAL_SERVER_ERROR, "unexpected", "Unexpected failure",
				"See the log of the instance.");
	}

	private static ResponseEntity<ProblemDetail> retryable(String type, String title, String detail, Duration after) {
		return retryAfter(after, problem(HttpStatus.SERVICE_UNAVAILABLE, type, title, detail));
	}

	private static ResponseEntity<ProblemDetail> retryAfter(Duration after, ResponseEntity<ProblemDetail> problem) {
		return ResponseEntity.status(problem.getStatusCode())
			.header(HttpHeaders.RETRY_AFTER, Long.toString(after.toSeconds()))
			.body(problem.getBody());
	}

	/**
	 * Makes an answer.
	 * @param status its status
	 * @param type the last part of the problem's type
	 * @param title the same for all of that type
	 * @param detail what has happened, and what to do
	 * @return the answer
	 */
	public static ResponseEntity<ProblemDetail> problem(HttpStatus status, String type, String title,
			@Nullable String detail) {
		ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, detail);
		problem.setType(URI.create("urn:seckill:" + type));
		problem.setTitle(title);
		return ResponseEntity.status(status).body(problem);
	}

}
