package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for a command that times out after it has delegated a write to another operation.
 */
@Tag("all")
class LostReplyTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private static final Duration LONG = Duration.ofMinutes(1);

	private volatile boolean losesRepliesToWrites;

	@BeforeAll
	static void requireEtcd() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
	}

	@Test
	void forcedReleaseOfASharedLockMayHaveBeenExecuted() {
		try (EtcdServer etcd = EtcdServer.start(); StoreFixture fixture = fixture(etcd)) {
			AcquireReply reply = StoreFixture.get(fixture.store.acquireShared(
					new SharedAcquireCommand(KEY, AttemptId.random(), new Share.Permits(1), LONG, false, LONG)));
			long token = ((AcquireReply.Granted) reply).firstToken();
			this.losesRepliesToWrites = true;
			assertThatExceptionOfType(StoreException.class)
				.isThrownBy(() -> StoreFixture.get(fixture.store.forceRelease(KEY, token, StoreFixture.TIMEOUT)))
				.matches(StoreException::mayHaveExecuted, "may have been executed");
			await().untilAsserted(() -> assertThat(StoreFixture.get(fixture.store.inspect(KEY, LONG))).isEmpty());
		}
	}

	private StoreFixture fixture(EtcdServer etcd) {
		return new StoreFixture(
				EtcdLockStore.clientBuilder().endpoints(etcd.endpoint()).interceptor(new ReplyDropper()).build(),
				etcd.endpoint());
	}

	private boolean dropsReply(TxnRequest request) {
		return this.losesRepliesToWrites
				&& request.getSuccessList().stream().anyMatch((operation) -> !operation.hasRequestRange());
	}

	private final class ReplyDropper implements ClientInterceptor {

		@Override
		public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
			AtomicBoolean dropped = new AtomicBoolean();
			return new SimpleForwardingClientCall<>(next.newCall(method, options)) {

				@Override
				public void start(Listener<R> listener, Metadata headers) {
					super.start(new SimpleForwardingClientCallListener<>(listener) {

						@Override
						public void onMessage(R message) {
							if (!dropped.get()) {
								super.onMessage(message);
							}
						}

						@Override
						public void onClose(Status status, Metadata trailers) {
							if (!dropped.get()) {
								super.onClose(status, trailers);
							}
						}

					}, headers);
				}

				@Override
				public void sendMessage(Q message) {
					dropped.set(message instanceof TxnRequest request && dropsReply(request));
					super.sendMessage(message);
				}

			};
		}

	}

}
