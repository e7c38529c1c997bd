package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Sends ten times the commands that the engine admits to a slow database (rule D43). */
@Tag("gate")
class OverloadedDatabaseTests {

	private static final int COMMANDS = 5120;

	private final HikariDataSource pool = Databases.pool("jdbc:h2:mem:" + UUID.randomUUID(), 5);

	private volatile Runnable beforeCommit = () -> {
	};

	private final StoreFixture fixture = fixture();

	@AfterEach
	void close() {
		this.fixture.close();
		this.pool.close();
	}

	@Test
	void acquisitionsAreRejectedForOverloadWhileHoldersRenewAndRelease() {
		LockKey key = LockKey.of("held");
		AttemptId holder = AttemptId.random();
		this.fixture.acquire(key, holder);
		// Each batch of 64 takes 100 ms, so the commands would need 8 s.
		this.beforeCommit = () -> new CompletableFuture<Boolean>().completeOnTimeout(true, 100, TimeUnit.MILLISECONDS)
			.join();
		List<CompletableFuture<AcquireReply>> flood = flood(Duration.ofSeconds(3));
		assertThat(this.fixture.renew(key, holder)).isEqualTo(RenewReply.RENEWED);
		assertThat(this.fixture.release(key, holder)).isInstanceOf(ReleaseReply.Released.class);
		assertThat(flood.getLast()).isNotDone();
		assertThat(failures(flood)).isNotEmpty().allMatch(BacklogException.class::isInstance);
		assertThat(flood.getLast().exceptionNow()).matches((failure) -> !((StoreException) failure).mayHaveExecuted());
	}

	@Test
	void unsentAcquisitionsAreAnOutageIfTheDatabaseDoesNotRespond() {
		CompletableFuture<Void> resumed = new CompletableFuture<>();
		this.beforeCommit = resumed::join;
		try {
			assertThat(failures(flood(Duration.ofMillis(500)))).hasSize(COMMANDS)
				.noneMatch(BacklogException.class::isInstance);
			assertThat(this.fixture.store.hasBacklog()).isFalse();
		}
		finally {
			resumed.complete(null);
		}
	}

	private List<CompletableFuture<AcquireReply>> flood(Duration timeout) {
		return IntStream.range(0, COMMANDS)
			.mapToObj((i) -> StoreFixture.command(LockKey.of("cart", i), AttemptId.random(), timeout))
			.map((command) -> this.fixture.store.acquire(command).toCompletableFuture())
			.toList();
	}

	private static List<Throwable> failures(List<CompletableFuture<AcquireReply>> replies) {
		return replies.stream()
			.map((reply) -> reply.handle((_, failure) -> failure).join())
			.filter(Objects::nonNull)
			.toList();
	}

	private StoreFixture fixture() {
		Databases.initialize(this.pool);
		return new StoreFixture(StoreFixture.builder(Proxies.connections(this.pool, (connection, method, arguments) -> {
			if (method.getName().equals("commit")) {
				this.beforeCommit.run();
			}
			return method.invoke(connection, arguments);
		})).parallelism(2).build());
	}

}
