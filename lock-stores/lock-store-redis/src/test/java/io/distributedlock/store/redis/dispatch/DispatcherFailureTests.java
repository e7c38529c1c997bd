package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.RecordingTransport;
import io.distributedlock.store.redis.primary.TestPrimaries;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for whether a failed operation is reported as possibly executed.
 */
class DispatcherFailureTests {

	private static final Duration LONG = Duration.ofSeconds(30);

	@Test
	void operationThatIsReportedAsNotSentIsNeverSent() {
		RecordingTransport transport = new RecordingTransport() {

			@Override
			public StoreException timedOut(boolean sent) {
				// Makes room in the lane just before the waiting operation fails.
				answers().get(0).accept(null, new IllegalStateException("Connection disconnected"));
				return super.timedOut(sent);
			}

		};
		try (Dispatcher dispatcher = dispatcher(transport)) {
			EmptyOperation late = new EmptyOperation(Duration.ZERO);
			List.of(new EmptyOperation(LONG), new EmptyOperation(LONG), late).forEach(dispatcher::submit);
			assertThat(transport.answers()).hasSize(2);
			dispatcher.start();
			assertFails(late, false);
			assertThat(transport.answers()).hasSize(2);
		}
	}

	@ParameterizedTest
	@CsvSource({ "true, false, true", "true, true, false", "false, false, false" })
	void rejectedOperationMayHaveBeenExecutedOnlyIfTheClientRepeatsCommands(boolean cluster, boolean pipelines,
			boolean mayHaveExecuted) {
		RecordingTransport transport = new RecordingTransport() {

			@Override
			public boolean cluster() {
				return cluster;
			}

			@Override
			public boolean pipelines() {
				return pipelines;
			}

		};
		try (Dispatcher dispatcher = dispatcher(transport)) {
			EmptyOperation operation = new EmptyOperation(LONG);
			dispatcher.submit(operation);
			transport.answers().get(0).accept(null, new IllegalStateException("LOADING Redis is loading"));
			assertFails(operation, mayHaveExecuted);
		}
	}

	private static Dispatcher dispatcher(RecordingTransport transport) {
		return new Dispatcher(transport,
				TestPrimaries.unverified(transport, RedisDialect.common(new KeyLayout("lock:", false))),
				new Heartbeat(transport, LONG));
	}

	private static void assertFails(EmptyOperation operation, boolean mayHaveExecuted) {
		assertThat(operation).failsWithin(LONG)
			.withThrowableThat()
			.havingCause()
			.isInstanceOfSatisfying(StoreException.class,
					(ex) -> assertThat(ex.mayHaveExecuted()).isEqualTo(mayHaveExecuted));
	}

	private static final class EmptyOperation extends Operation<String> {

		EmptyOperation(Duration timeout) {
			super(LockScript.LEASE, "any", 0, System.nanoTime() + timeout.toNanos());
		}

		@Override
		protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		}

		@Override
		protected void body(List<byte[]> keys, List<byte[]> arguments) {
		}

		@Override
		protected void answered(Answer answer, long sentAt, long receivedAt) {
			throw new UnsupportedOperationException();
		}

	}

}
