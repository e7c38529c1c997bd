package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

import io.distributedlock.testsupport.TestTimes;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.RecordingTransport;
import io.distributedlock.store.redis.primary.TestPrimaries;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class DispatcherTests {

	private static final Throwable LOST = new IllegalStateException("Connection disconnected");

	@Test
	void anOperationEndsByItsDeadlineWhileItsCallIsBeingPrepared() throws InterruptedException {
		RecordingTransport transport = new RecordingTransport();
		try (Dispatcher dispatcher = new Dispatcher(transport,
				TestPrimaries.unverified(transport, RedisDialect.common(new KeyLayout("lock:", false))),
				new Heartbeat(transport, Duration.ofSeconds(1)))) {
			dispatcher.start();
			Stub first = new Stub(null);
			Stub second = new Stub(null);
			CountDownLatch entered = new CountDownLatch(1);
			CountDownLatch mayGoOn = new CountDownLatch(1);
			Stub third = new Stub(() -> {
				entered.countDown();
				mayGoOn.await();
			});
			List.of(first, second, third).forEach(dispatcher::submit);
			assertThat(transport.answers()).hasSize(2);
			Thread io = new Thread(() -> transport.answers().get(0).accept(null, LOST));
			io.start();
			entered.await();
			transport.answers().get(1).accept(null, LOST);
			try {
				await().atMost(Duration.ofSeconds(10)).until(third::isCompletedExceptionally);
			}
			finally {
				mayGoOn.countDown();
			}
			io.join();
		}
	}

	@ParameterizedTest
	@CsvSource({ "OOM command not allowed, true", "LOADING Redis is loading the dataset, false" })
	void splitBatchHasAnUnknownOutcomeIfItsScriptMayHaveStarted(String error, boolean unknown) {
		RecordingTransport transport = new RecordingTransport();
		try (Dispatcher dispatcher = new Dispatcher(transport,
				TestPrimaries.unverified(transport, RedisDialect.common(new KeyLayout("lock:", false))),
				new Heartbeat(transport, Duration.ofSeconds(1)))) {
			Throwable rejection = new IllegalStateException(error);
			Stub alone = new Stub(null);
			dispatcher.sendAlone(alone);
			List<Stub> batch = List.of(new Stub(null), new Stub(null));
			dispatcher.sendTogether(batch);
			for (int call = 0; call < 4; call++) {
				transport.answers().get(call).accept(null, rejection);
			}
			assertThat(failure(alone).mayHaveExecuted()).isFalse();
			assertThat(batch)
				.allSatisfy((operation) -> assertThat(failure(operation).mayHaveExecuted()).isEqualTo(unknown));
		}
	}

	@Test
	void operationsThatArriveWhileTheWindowIsFullShareOneScriptCall() {
		RecordingTransport transport = new RecordingTransport();
		try (Dispatcher dispatcher = new Dispatcher(transport,
				TestPrimaries.unverified(transport, RedisDialect.common(new KeyLayout("lock:", false))),
				new Heartbeat(transport, TestTimes.TIMEOUT))) {
			List<Stub> operations = Stream.generate(() -> new Stub(null)).limit(40).toList();
			operations.forEach(dispatcher::submit);
			assertThat(transport.answers()).hasSize(2);
			for (int call = 0; call < 3; call++) {
				transport.answers().get(call).accept(null, LOST);
			}
			assertThat(transport.answers()).hasSize(3);
			assertThat(operations).allMatch((operation) -> failure(operation).mayHaveExecuted());
		}
	}

	private static StoreException failure(Stub operation) {
		return (StoreException) operation.handle((reply, failure) -> failure).getNow(null);
	}

	private static final class Stub extends Operation<String> {

		private final @Nullable Pause pause;

		Stub(@Nullable Pause pause) {
			super(LockScript.LEASE, "any", 0, System.nanoTime() + Duration.ofSeconds(2).toNanos());
			this.pause = pause;
		}

		@Override
		protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
			try {
				if (this.pause != null) {
					this.pause.await();
				}
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}

		@Override
		protected void body(List<byte[]> keys, List<byte[]> arguments) {
			// Nobody reads it.
		}

		@Override
		protected void answered(Answer answer, long sentAt, long receivedAt) {
			throw new UnsupportedOperationException();
		}

	}

	private interface Pause {

		void await() throws InterruptedException;

	}

}
