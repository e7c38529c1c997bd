package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link TransportSupervisor} that runs on the calling thread. It has no
 * state and takes no lock. A lock script is deferred if there is no usable route.
 * Messages and diagnostics are never deferred, so they do not open a connection.
 */
abstract class RoutingTransport implements RedisTransport {

	/** Returns the route that any thread may use, or null if there is none. */
	abstract @Nullable PrimaryRoute active();

	/** Describes the first transport, even after it has been closed. */
	abstract Server server();

	/** Sends the command later, or reports its failure, but never both. */
	abstract void defer(Deferred command);

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		PrimaryRoute route = usable();
		if (route != null) {
			route.transport().run(script, withSource, keys, arguments, wanted, route.guard(answer));
		}
		else {
			defer(new Deferred(wanted, (failure) -> answer.accept(null, failure),
					(to) -> to.transport().run(script, withSource, keys, arguments, wanted, to.guard(answer))));
		}
	}

	@Override
	public void runForBlockedCaller(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, long deadline, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		PrimaryRoute route = usable();
		if (route != null) {
			route.transport()
				.runForBlockedCaller(script, withSource, keys, arguments, wanted, deadline, route.guard(answer));
		}
		else {
			run(script, withSource, keys, arguments, wanted, answer);
		}
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		PrimaryRoute route = usable();
		if (route != null) {
			route.transport().runAndWait(script, withSource, keys, arguments, route.guard(answer));
		}
		else {
			defer(new Deferred(answer::wanted, (failure) -> answer.script(null, failure),
					(to) -> to.transport().runAndWait(script, withSource, keys, arguments, to.guard(answer))));
		}
	}

	/**
	 * Does not wait for a promotion, because these scripts acquire no lock and a failover
	 * should not make the startup fail.
	 */
	@Override
	public CompletableFuture<List<byte[]>> run(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		return requireActive().run(script, withSource, keys, arguments);
	}

	@Override
	public String info(String section) {
		return requireActive().info(section);
	}

	@Override
	public void publish(byte[] channel, byte[] message, Runnable taken) {
		ifActive((transport) -> transport.publish(channel, message, taken));
	}

	@Override
	public void resubscribe() {
		ifActive(RedisTransport::resubscribe);
	}

	@Override
	public void suspect() {
		PrimaryRoute route = usable();
		if (route != null) {
			route.transport().suspect();
		}
	}

	@Override
	public StoreException timedOut(boolean sent) {
		PrimaryRoute route = active();
		return (route != null) ? route.timedOut(sent) : RedisTransport.super.timedOut(sent);
	}

	@Override
	public boolean cluster() {
		return server().cluster();
	}

	@Override
	public boolean pipelines() {
		return server().pipelines();
	}

	@Override
	public int maxCalls() {
		return server().maxCalls();
	}

	@Override
	public String address() {
		return server().address();
	}

	boolean ifActive(Consumer<RedisTransport> action) {
		PrimaryRoute route = active();
		if (route != null) {
			action.accept(route.transport());
		}
		return route != null;
	}

	private @Nullable PrimaryRoute usable() {
		PrimaryRoute route = active();
		return (route != null && route.isUsable()) ? route : null;
	}

	private RedisTransport requireActive() {
		PrimaryRoute route = active();
		if (route == null) {
			throw StoreFailures.notExecutedRetryable("The lock store is not connected to Redis at " + address() + ".",
					null);
		}
		return route.transport();
	}

	record Server(boolean cluster, boolean pipelines, int maxCalls, String address) {
	}

	record Deferred(BooleanSupplier wanted, Consumer<StoreException> failure, Consumer<PrimaryRoute> sender) {

		void send(PrimaryRoute route) {
			try {
				if (this.wanted.getAsBoolean()) {
					this.sender.accept(route);
				}
			}
			catch (RuntimeException ex) {
				this.failure.accept(RedisErrors.translate(ex, route.transport().address()));
			}
		}

	}

}
