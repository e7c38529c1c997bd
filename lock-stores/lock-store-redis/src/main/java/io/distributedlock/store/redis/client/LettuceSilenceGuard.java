package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection on which something was sent and nothing has come for a while, so
 * that Lettuce opens another one. TCP alone takes a quarter of an hour to notice that the
 * other end, or something on the way, has forgotten a connection.
 * <p>
 * One for each channel, and used by its event loop only. At most one timer runs.
 */
final class LettuceSilenceGuard extends ChannelDuplexHandler {

	private static final Logger logger = LoggerFactory.getLogger(LettuceSilenceGuard.class);

	private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

	private static final Duration LONGEST_CLUSTER_SILENCE = Duration.ofSeconds(1);

	private final long patience;

	private boolean waiting;

	private boolean timed;

	/** When the first thing was sent that nothing has followed. */
	private long since;

	LettuceSilenceGuard(Duration patience) {
		this.patience = patience.toNanos();
	}

	/**
	 * Returns how long a connection may be silent. A server may be slow, and single
	 * commands may have more time than others. A connection to a Cluster node is closed
	 * sooner: a primary that was replaced while it hung executes the buffered commands
	 * before it learns of its successor.
	 */
	static Duration patience(Duration timeout, boolean cluster) {
		Duration least = cluster ? LONGEST_CLUSTER_SILENCE : LONGEST_SILENCE;
		Duration relative = cluster ? timeout : timeout.multipliedBy(2);
		return (relative.compareTo(least) > 0) ? relative : least;
	}

	@Override
	public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
		if (!this.waiting) {
			this.waiting = true;
			this.since = System.nanoTime();
			if (!this.timed) {
				checkIn(context, this.patience);
			}
		}
		context.write(message, promise);
	}

	@Override
	public void channelRead(ChannelHandlerContext context, Object message) {
		this.waiting = false;
		context.fireChannelRead(message);
	}

	private void checkIn(ChannelHandlerContext context, long nanos) {
		this.timed = true;
		context.executor().schedule(() -> check(context), nanos, TimeUnit.NANOSECONDS);
	}

	private void check(ChannelHandlerContext context) {
		this.timed = false;
		if (!this.waiting || !context.channel().isOpen()) {
			return;
		}
		long left = this.patience - (System.nanoTime() - this.since);
		if (left > 0) {
			checkIn(context, left);
			return;
		}
		logger.info("Closed an unresponsive connection to Redis at {}", context.channel().remoteAddress());
		context.close();
	}

	/**
	 * Guards each channel of a client, besides what the application does with it.
	 */
	record Customizer(NettyCustomizer theirs, Duration patience) implements NettyCustomizer {

		@Override
		public void afterBootstrapInitialized(Bootstrap bootstrap) {
			this.theirs.afterBootstrapInitialized(bootstrap);
		}

		/**
		 * First, which is next to the network: what is read there has not been taken out
		 * by Lettuce yet.
		 */
		@Override
		public void afterChannelInitialized(Channel channel) {
			this.theirs.afterChannelInitialized(channel);
			channel.pipeline().addFirst(new LettuceSilenceGuard(this.patience));
			LettuceReplayGuard.install(channel);
		}

	}

}
