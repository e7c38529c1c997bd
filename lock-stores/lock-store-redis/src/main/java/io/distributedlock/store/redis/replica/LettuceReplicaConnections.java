package io.distributedlock.store.redis.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import io.distributedlock.store.redis.client.LettuceClient;
import io.distributedlock.store.redis.client.LettuceTransport;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import org.jspecify.annotations.Nullable;

/**
 * Opens the Lettuce connections for calls that wait for replicas.
 */
final class LettuceReplicaConnections {

	private static final int ACTIVATION_CHECKS = 100;

	private static final long ACTIVATION_PAUSE = 10_000_000;

	private final LazyClient<LettuceClient> client;

	LettuceReplicaConnections(Supplier<LettuceClient> connector) {
		this.client = new LazyClient<>(connector, LettuceClient::close);
	}

	/**
	 * Opens a connection. May block.
	 * @param node the node of a Cluster, otherwise null
	 */
	CompletionStage<ReplicaConnection> open(@Nullable RedisURI node) {
		LettuceClient connector = this.client.get();
		return ((node != null) ? connector.connectTo(node) : connector.connect()).thenCompose((opened) -> {
			CompletableFuture<ReplicaConnection> verified = new CompletableFuture<>();
			verify(connector, new Link(opened), ACTIVATION_CHECKS, verified);
			return verified;
		});
	}

	/**
	 * With a credentials provider, a new connection can reject commands for a moment. A
	 * static master/replica connection connects to the primary only for its first
	 * command.
	 */
	private static void verify(LettuceClient connector, Link link, int checks,
			CompletableFuture<ReplicaConnection> verified) {
		link.ping().whenComplete((pong, error) -> {
			if (error == null) {
				verified.complete(link);
			}
			else if (checks > 1 && link.isOpen() && RedisErrors.of(error) == RedisErrors.REJECTED) {
				connector.later(() -> verify(connector, link, checks - 1, verified), ACTIVATION_PAUSE);
			}
			else {
				link.close();
				verified.completeExceptionally(error);
			}
		});
	}

	void close() {
		this.client.close();
	}

	private static AsyncCommand<byte[], byte[], String> status(CommandType type) {
		return new AsyncCommand<>(new Command<>(type, new StatusOutput<>(ByteArrayCodec.INSTANCE),
				new CommandArgs<>(ByteArrayCodec.INSTANCE)));
	}

	private final class Link implements ReplicaConnection {

		private final StatefulConnection<byte[], byte[]> connection;

		private final AtomicBoolean closed = new AtomicBoolean();

		Link(StatefulConnection<byte[], byte[]> connection) {
			this.connection = connection;
		}

		@Override
		public boolean isOpen() {
			return this.connection.isOpen();
		}

		@Override
		public void send(ReplicaBatch batch) {
			List<RedisCommand<byte[], byte[], ?>> commands = new ArrayList<>(batch.size() + 2);
			CompletableFuture<?>[] scripts = new CompletableFuture<?>[batch.size()];
			for (int i = 0; i < scripts.length; i++) {
				int index = i;
				ReplicaCall call = batch.call(i);
				AsyncCommand<byte[], byte[], List<byte[]>> script = LettuceTransport.command(call.script(),
						call.withSource(), call.keys(), call.arguments());
				scripts[i] = script.whenComplete((reply, error) -> batch.scriptReplied(index, reply, error));
				if (call.asking()) {
					commands.add(status(CommandType.ASKING));
				}
				commands.add(script);
			}
			commands.add(waitCommand(batch, CompletableFuture.allOf(scripts)));
			dispatch(commands);
		}

		/**
		 * Lettuce can fail the commands of a lost connection in any order, so the result
		 * is reported only after those of the scripts.
		 */
		private AsyncCommand<byte[], byte[], Long> waitCommand(ReplicaBatch batch, CompletableFuture<?> scripts) {
			AsyncCommand<byte[], byte[], Long> wait = new AsyncCommand<>(new Command<>(CommandType.WAIT,
					new IntegerOutput<>(ByteArrayCodec.INSTANCE),
					new CommandArgs<>(ByteArrayCodec.INSTANCE).add(batch.replicas()).add(batch.timeoutMillis())));
			wait.whenComplete((acknowledged, error) -> scripts.whenComplete((done, reported) -> {
				if (error != null) {
					batch.failed(error);
				}
				else if (batch.waitReplied((acknowledged != null) ? acknowledged.intValue() : 0)) {
					dispatch(List.of(waitCommand(batch, scripts)));
				}
			}));
			return wait;
		}

		/** A single dispatch, so that all commands use the same channel. */
		private void dispatch(List<RedisCommand<byte[], byte[], ?>> commands) {
			try {
				this.connection.dispatch(commands);
			}
			catch (RuntimeException ex) {
				commands.forEach((command) -> command.completeExceptionally(ex));
			}
		}

		@Override
		public CompletionStage<?> ping() {
			AsyncCommand<byte[], byte[], String> ping = status(CommandType.PING);
			dispatch(List.of(ping));
			return ping.exceptionallyCompose((error) -> ReplicaBatch.leavesConnectionUsable(error)
					? CompletableFuture.completedFuture("") : CompletableFuture.failedFuture(error));
		}

		@Override
		public void abort() {
			close();
		}

		/** Lettuce warns if a connection is closed twice, also by its client. */
		@Override
		public void close() {
			if (!LettuceReplicaConnections.this.client.isClosed() && this.closed.compareAndSet(false, true)) {
				this.connection.closeAsync();
			}
		}

	}

}
