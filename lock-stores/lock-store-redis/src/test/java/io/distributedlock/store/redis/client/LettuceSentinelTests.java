package io.distributedlock.store.redis.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.lettuce.core.protocol.CommandHandler;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;

/**
 * Tests with connections that Lettuce returns before it has activated them.
 */
@Tag("gate")
class LettuceSentinelTests {

	private final ClientResources resources = ClientResources.builder().nettyCustomizer(new LateActivation()).build();

	private RedisServerProcess server;

	private Sentinel.Group group;

	@BeforeEach
	void start(@TempDir Path directory) throws IOException {
		this.server = RedisServerProcess.startSentinel(FreePorts.reserve(),
				Files.write(directory.resolve("sentinel.conf"), List.of("requirepass secret")));
		RedisSentinelConfiguration configuration = new RedisSentinelConfiguration().master("main")
			.sentinel("127.0.0.1", this.server.port());
		configuration.setSentinelPassword("secret");
		this.group = LettuceSentinel.group(
				new LettuceConnectionFactory(configuration,
						LettuceClientConfiguration.builder().clientResources(this.resources).build()),
				StoreFixture.TIMEOUT);
	}

	@AfterEach
	void stop() {
		this.group.closer().run();
		this.resources.shutdown();
		this.server.close();
	}

	@Test
	void firstQueryReachesTheSentinel() {
		assertThatRuntimeException().isThrownBy(() -> this.group.members().get(0).describe("unknown"))
			.withMessageContaining("No such master");
	}

	@Test
	void firstSubscriptionSucceeds() {
		RedisTransport.Subscriber subscriber = mock();
		this.group.members().get(0).subscribe(new byte[][] { { 'x' } }, subscriber);
		verify(subscriber, timeout(10_000)).subscribed();
	}

	/**
	 * Queues the activation, as Netty does if another thread completes the handshake.
	 */
	private static final class LateActivation implements NettyCustomizer {

		@Override
		public void afterChannelInitialized(Channel channel) {
			String commands = channel.pipeline().context(CommandHandler.class).name();
			channel.pipeline().addBefore(commands, null, new ChannelInboundHandlerAdapter() {
				@Override
				public void channelActive(ChannelHandlerContext context) {
					context.executor().execute(() -> {
						// Simulates an event loop that is slower than the caller.
						LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
						context.fireChannelActive();
					});
				}
			});
		}

	}

}
