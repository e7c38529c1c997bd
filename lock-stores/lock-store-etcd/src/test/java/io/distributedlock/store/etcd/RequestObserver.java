package io.distributedlock.store.etcd;

import io.distributedlock.testsupport.exclusion.DelayedWrite;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * Records when the requests of a client are sent, and delays a chosen transaction.
 */
final class RequestObserver implements ClientInterceptor {

	volatile @Nullable DelayedWrite write;

	volatile long lastTransactionAt;

	/** Whether the last transaction had a write. */
	volatile boolean hasWritten;

	/** When an etcd lease was last requested or kept alive. */
	volatile long lastLeaseRequestAt;

	/** Lets replies look as if an old snapshot had been restored. */
	volatile boolean lowersRevisions;

	@Override
	public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
		return new Call<>(next.newCall(method, options));
	}

	private boolean delays(TxnRequest request, Runnable delivery) {
		this.lastTransactionAt = System.nanoTime();
		boolean writes = request.getSuccessList().stream().anyMatch((operation) -> !operation.hasRequestRange());
		this.hasWritten = writes;
		DelayedWrite write = this.write;
		return write != null && writes && request.toByteString().toStringUtf8().contains(write.key().id())
				&& write.delays(delivery);
	}

	@SuppressWarnings("unchecked")
	private <R> R reply(R message) {
		if (this.lowersRevisions && message instanceof TxnResponse reply) {
			return (R) reply.toBuilder().setHeader(reply.getHeader().toBuilder().setRevision(1)).build();
		}
		return message;
	}

	private final class Call<Q, R> extends SimpleForwardingClientCall<Q, R> {

		private @Nullable Q transaction;

		Call(ClientCall<Q, R> delegate) {
			super(delegate);
		}

		@Override
		public void start(Listener<R> listener, Metadata headers) {
			super.start(new SimpleForwardingClientCallListener<>(listener) {

				@Override
				public void onMessage(R message) {
					super.onMessage(reply(message));
				}

			}, headers);
		}

		@Override
		public void sendMessage(Q message) {
			if (message instanceof LeaseGrantRequest || message instanceof LeaseKeepAliveRequest) {
				RequestObserver.this.lastLeaseRequestAt = System.nanoTime();
			}
			if (message instanceof TxnRequest) {
				this.transaction = message;
			}
			else {
				super.sendMessage(message);
			}
		}

		@Override
		public void halfClose() {
			if (!(this.transaction instanceof TxnRequest request && delays(request, this::finish))) {
				finish();
			}
		}

		private void finish() {
			if (this.transaction != null) {
				super.sendMessage(this.transaction);
			}
			super.halfClose();
		}

	}

}
