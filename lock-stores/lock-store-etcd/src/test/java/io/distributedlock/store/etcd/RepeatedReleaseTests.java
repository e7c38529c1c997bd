package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.etcd.jetcd.api.TxnResponse;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A repeated release needs two reads, and its successor can acquire between them. */
@Tag("gate")
class RepeatedReleaseTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private static final Duration LONG = Duration.ofMinutes(1);

	private volatile CompletableFuture<Void> delivery = CompletableFuture.completedFuture(null);

	@Test
	void successorKeepsTheLockThatItAcquiredDuringTheRepeatedRelease() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		try (EtcdServer etcd = EtcdServer.start();
				StoreFixture fixture = new StoreFixture(EtcdLockStore.clientBuilder()
					.endpoints(etcd.endpoint())
					.interceptor(new SingleReadDelay())
					.build(), etcd.endpoint())) {
			AttemptId first = fixture.hold(KEY, LONG);
			fixture.release(KEY, first);
			AttemptId successor = AttemptId.random();
			this.delivery = new CompletableFuture<>();
			CompletableFuture<ReleaseReply> repeated = fixture.store
				.releaseAndEnqueue(new ReleaseCommand(KEY, first, Duration.ZERO, LONG),
						new Successor(successor, LONG, 1))
				.toCompletableFuture();
			await().until(() -> this.delivery.getNumberOfDependents() > 0);
			assertThat(
					StoreFixture.get(fixture.store.acquire(new AcquireCommand(KEY, successor, LONG, 1, false, LONG))))
				.isInstanceOf(AcquireReply.Granted.class);

			this.delivery.complete(null);

			await().until(repeated::isDone);
			assertThat(fixture.release(KEY, successor)).isInstanceOf(ReleaseReply.Released.class);
		}
	}

	/** Delays the reply to the read of the successor's queue entry. */
	private final class SingleReadDelay implements ClientInterceptor {

		@Override
		public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
			return new SimpleForwardingClientCall<>(next.newCall(method, options)) {

				@Override
				public void start(Listener<R> listener, Metadata headers) {
					super.start(new SimpleForwardingClientCallListener<>(listener) {

						private CompletableFuture<Void> previous = CompletableFuture.completedFuture(null);

						@Override
						public void onMessage(R message) {
							if (message instanceof TxnResponse reply && reply.getResponsesCount() == 1
									&& reply.getResponses(0).hasResponseRange()) {
								this.previous = RepeatedReleaseTests.this.delivery;
							}
							this.previous = this.previous.thenRun(() -> super.onMessage(message));
						}

						@Override
						public void onClose(Status status, Metadata trailers) {
							this.previous.thenRun(() -> super.onClose(status, trailers));
						}

					}, headers);
				}

			};
		}

	}

}
