package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.resolver.AbstractAddressResolver;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.util.Assert;

/**
 * Resolves a host name with the resolver and the cache that Lettuce uses for new
 * connections. Their result can differ from that of {@link InetAddress}. The resolver
 * belongs to an event loop, which this class learns as a customizer of the client.
 */
final class LettuceResolver implements NettyCustomizer {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final NettyCustomizer delegate;

	private final LastAddresses lastAddresses;

	private final Set<AddressResolver<?>> used = new HashSet<>();

	private boolean closed;

	private volatile @Nullable EventLoop loop;

	LettuceResolver(@Nullable ClientResources application, LastAddresses lastAddresses) {
		this.lastAddresses = lastAddresses;
		this.delegate = (application != null) ? application.nettyCustomizer() : new NettyCustomizer() {
		};
	}

	@Override
	public void afterBootstrapInitialized(Bootstrap bootstrap) {
		this.delegate.afterBootstrapInitialized(bootstrap);
		AddressResolverGroup<?> group = bootstrap.config().resolver();
		if (group != null) {
			bootstrap.resolver(new RecordingGroup(group));
		}
	}

	@Override
	public void afterChannelInitialized(Channel channel) {
		this.delegate.afterChannelInitialized(channel);
		this.loop = channel.eventLoop();
	}

	/**
	 * Queues a task on the event loop of the latest channel, which must exist.
	 */
	void runOnEventLoop(Runnable task) {
		Objects.requireNonNull(this.loop).execute(task);
	}

	/**
	 * Implements {@link RedisTransport#resolve()}.
	 */
	Set<InetAddress> resolve(ClientResources resources, RedisStandaloneConfiguration server) {
		EventLoop executor = this.loop;
		Set<InetAddress> addresses = new HashSet<>();
		if (executor == null) {
			return addresses;
		}
		SocketAddress name = resources.socketAddressResolver()
			.resolve(RedisURI.create(server.getHostName(), server.getPort()));
		Future<? extends List<?>> lookup = use(resources.addressResolverGroup(), executor).resolveAll(name);
		try {
			if (lookup.await(TIMEOUT.toMillis()) && lookup.isSuccess()) {
				for (Object result : lookup.getNow()) {
					if (result instanceof InetSocketAddress address && !address.isUnresolved()) {
						addresses.add(address.getAddress());
					}
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return addresses;
	}

	private synchronized <T extends SocketAddress> AddressResolver<T> use(AddressResolverGroup<T> group,
			EventExecutor executor) {
		Assert.state(!this.closed, "The Redis client is closed.");
		AddressResolver<T> resolver = group.getResolver(executor);
		this.used.add(resolver);
		return resolver;
	}

	/**
	 * Closes the resolvers of this client's event loops, which must still run. Netty does
	 * that only after a loop has ended, when the UDP socket can no longer be closed. A
	 * later connection attempt gets no resolver, and Netty then closes its socket too.
	 */
	synchronized void close() {
		this.closed = true;
		this.used.forEach(AddressResolver::close);
	}

	private final class RecordingGroup extends AddressResolverGroup<InetSocketAddress> {

		private final AddressResolverGroup<?> group;

		RecordingGroup(AddressResolverGroup<?> group) {
			this.group = group;
		}

		@Override
		public AddressResolver<InetSocketAddress> getResolver(EventExecutor executor) {
			return newResolver(executor);
		}

		@Override
		protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
			return new WithLastAddress(executor, use(this.group, executor), LettuceResolver.this.lastAddresses);
		}

	}

	/**
	 * Uses the {@linkplain LastAddresses last address} of a name that does not resolve.
	 */
	private static final class WithLastAddress extends AbstractAddressResolver<InetSocketAddress> {

		private final AddressResolver<?> delegate;

		private final LastAddresses lastAddresses;

		WithLastAddress(EventExecutor executor, AddressResolver<?> delegate, LastAddresses lastAddresses) {
			super(executor, InetSocketAddress.class);
			this.delegate = delegate;
			this.lastAddresses = lastAddresses;
		}

		@Override
		protected boolean doIsResolved(InetSocketAddress server) {
			return !this.delegate.isSupported(server) || this.delegate.isResolved(server);
		}

		@Override
		protected void doResolve(InetSocketAddress server, Promise<InetSocketAddress> result) {
			this.delegate.resolve(server).addListener((lookup) -> {
				if (lookup.getNow() instanceof InetSocketAddress found) {
					this.lastAddresses.resolved(server.getHostString(), found.getAddress());
					result.trySuccess(found);
					return;
				}
				InetAddress last = this.lastAddresses.of(server.getHostString());
				if (last != null) {
					result.trySuccess(new InetSocketAddress(last, server.getPort()));
				}
				else {
					result.tryFailure(lookup.cause());
				}
			});
		}

		@Override
		protected void doResolveAll(InetSocketAddress server, Promise<List<InetSocketAddress>> result) {
			result.tryFailure(new UnsupportedOperationException("A bootstrap resolves only one address."));
		}

	}

}
