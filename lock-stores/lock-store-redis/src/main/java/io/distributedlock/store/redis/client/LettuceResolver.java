package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;

/**
 * Resolves a host name with the resolver and the cache that Lettuce uses for new
 * connections. Their result can differ from that of {@link InetAddress}. The resolver
 * belongs to an event loop, which this class learns as a customizer of the client.
 */
final class LettuceResolver implements NettyCustomizer {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final NettyCustomizer delegate;

	private volatile @Nullable EventLoop loop;

	LettuceResolver(@Nullable ClientResources application) {
		this.delegate = (application != null) ? application.nettyCustomizer() : new NettyCustomizer() {
		};
	}

	@Override
	public void afterBootstrapInitialized(Bootstrap bootstrap) {
		this.delegate.afterBootstrapInitialized(bootstrap);
	}

	@Override
	public void afterChannelInitialized(Channel channel) {
		this.delegate.afterChannelInitialized(channel);
		this.loop = channel.eventLoop();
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
		Future<? extends List<?>> lookup = resources.addressResolverGroup().getResolver(executor).resolveAll(name);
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

}
