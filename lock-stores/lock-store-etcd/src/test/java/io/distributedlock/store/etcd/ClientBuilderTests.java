package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.util.concurrent.FastThreadLocalThread;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for the threads and requests of a client from
 * {@link EtcdLockStore#clientBuilder()}.
 */
@Tag("all")
class ClientBuilderTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private final List<Deletion> deletions = new CopyOnWriteArrayList<>();

	@Test
	void uncontendedReleaseBypassesThePoolsAndDoesNotReadTheQueue() {
		try (EtcdServer etcd = startEtcd(); StoreFixture fixture = fixture(etcd)) {
			fixture.release(KEY, fixture.hold(KEY, StoreFixture.TTL));
			assertThat(firstDeletion().request().getSuccessCount()).isOne();
			// Occasionally, the I/O thread sends the request, or a response that arrives
			// while the call is still being started uses the pool.
			await().pollInSameThread().untilAsserted(() -> {
				LockKey key = LockKey.of("stock", AttemptId.random().toString());
				fixture.release(key, fixture.hold(key, StoreFixture.TTL));
				assertThat(this.deletions).anyMatch((each) -> each.sender() == Thread.currentThread())
					.anyMatch((each) -> each.receiver() instanceof FastThreadLocalThread);
			});
		}
	}

	@Test
	void releaseAfterAnExtensionReservesTheLockForAWaiterOfTheSameInstance() {
		try (EtcdServer etcd = startEtcd(); StoreFixture fixture = fixture(etcd)) {
			await().untilAsserted(() -> {
				LockKey key = LockKey.of("stock", AttemptId.random().toString());
				AttemptId holder = fixture.hold(key, StoreFixture.TTL);
				fixture.enqueue(key, AttemptId.random());
				fixture.extend(key, holder, 1);
				assertThat(fixture.release(key, holder)).isEqualTo(new ReleaseReply.Released(true));
			});
		}
	}

	@Test
	void cancelledGrpcContextOfTheCallerDoesNotAffectCommands() {
		try (EtcdServer etcd = startEtcd();
				StoreFixture fixture = fixture(etcd);
				Context.CancellableContext context = Context.current().withCancellation()) {
			AttemptId holder = fixture.hold(KEY, StoreFixture.TTL);
			context.cancel(null);
			context.run(() -> assertThat(fixture.release(KEY, holder)).isEqualTo(new ReleaseReply.Released(false)));
		}
	}

	@Test
	void callsOfTheApplicationUseThePools() throws Exception {
		try (EtcdServer etcd = startEtcd(); StoreFixture fixture = fixture(etcd)) {
			fixture.hold(KEY, StoreFixture.TTL);
			KV kv = fixture.client.getKVClient();
			kv.txn().Then(Op.delete(KeyLayout.bytes("other"), DeleteOption.DEFAULT)).commit().get();
			Deletion deletion = firstDeletion();
			assertThat(deletion.sender()).isNotSameAs(Thread.currentThread());
			assertThat(deletion.receiver()).isNotInstanceOf(FastThreadLocalThread.class);
		}
	}

	@Test
	void callOfAClosedClientIsNotRetried() {
		try (EtcdServer etcd = startEtcd(); StoreFixture fixture = fixture(etcd)) {
			Lease leases = fixture.client.getLeaseClient();
			fixture.client.close();
			assertThat(leases.grant(5)).failsWithin(Duration.ofSeconds(20))
				.withThrowableThat()
				.withStackTraceContaining("CANCELLED");
		}
	}

	@Test
	void immediateFailureIsNotDeliveredOnTheStackOfTheSender() {
		try (EtcdServer etcd = startEtcd(); StoreFixture fixture = fixture(etcd)) {
			AttemptId holder = fixture.hold(KEY, Duration.ofMinutes(1));
			fixture.client.close();
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> fixture.release(KEY, holder));
			Deletion deletion = firstDeletion();
			assertThat(deletion.sender()).isSameAs(Thread.currentThread());
			assertThat(deletion.receiver()).isNotSameAs(Thread.currentThread());
		}
	}

	private static EtcdServer startEtcd() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		return EtcdServer.start();
	}

	private StoreFixture fixture(EtcdServer etcd) {
		Client client = EtcdLockStore.clientBuilder().endpoints(etcd.endpoint()).interceptor(new Recorder()).build();
		return new StoreFixture(client, etcd.endpoint());
	}

	private Deletion firstDeletion() {
		await().until(() -> !this.deletions.isEmpty());
		return this.deletions.get(0);
	}

	private record Deletion(TxnRequest request, Thread sender, Thread receiver) {
	}

	/**
	 * Records the transactions that begin with a deletion.
	 */
	private final class Recorder implements ClientInterceptor {

		@Override
		public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
			Thread sender = Thread.currentThread();
			CompletableFuture<Thread> receiver = new CompletableFuture<>();
			return new SimpleForwardingClientCall<>(next.newCall(method, options)) {

				@Override
				public void start(Listener<R> listener, Metadata headers) {
					super.start(new SimpleForwardingClientCallListener<>(listener) {

						@Override
						public void onClose(Status status, Metadata trailers) {
							receiver.complete(Thread.currentThread());
							super.onClose(status, trailers);
						}

					}, headers);
				}

				@Override
				public void sendMessage(Q message) {
					if (message instanceof TxnRequest request && request.getSuccessCount() > 0
							&& request.getSuccess(0).hasRequestDeleteRange()) {
						receiver.thenAccept((thread) -> ClientBuilderTests.this.deletions
							.add(new Deletion(request, sender, thread)));
					}
					super.sendMessage(message);
				}

			};
		}

	}

}
