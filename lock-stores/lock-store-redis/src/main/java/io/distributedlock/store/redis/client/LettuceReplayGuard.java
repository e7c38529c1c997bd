package io.distributedlock.store.redis.client;

import java.util.List;

import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.protocol.CommandHandler;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/**
 * Prevents Lettuce from carrying scripts and messages over to the next connection.
 * Lettuce resends every unanswered command after a reconnect. Its replay filter is no
 * substitute in any version, because it drops commands without completing them. A
 * repeated script would report the result of its second execution, and could run on
 * another server.
 * <p>
 * This is safe because Lettuce never writes a completed command. The guard fails the
 * unanswered commands when the channel closes, before Lettuce moves them to its buffer. A
 * command that races with the close can still enter that buffer. Lettuce writes the
 * buffer before it reports the next channel as active, so the guard fails these writes
 * too. All of this runs on the channel's event loop.
 */
final class LettuceReplayGuard extends ChannelDuplexHandler {

	private static final List<ProtocolKeyword> GUARDED = List.of(CommandType.EVALSHA, CommandType.EVAL,
			CommandType.PUBLISH);

	static void install(Channel channel) {
		CommandHandler commands = channel.pipeline().get(CommandHandler.class);
		channel.closeFuture()
			.addListener((closed) -> List.copyOf(commands.getStack()).forEach(LettuceReplayGuard::fail));
		channel.pipeline().addLast(new LettuceReplayGuard());
	}

	@Override
	public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
		if (message instanceof RedisCommand<?, ?, ?> command) {
			fail(command);
		}
		context.write(message, promise);
	}

	@Override
	public void channelActive(ChannelHandlerContext context) {
		context.pipeline().remove(this);
		context.fireChannelActive();
	}

	private static void fail(RedisCommand<?, ?, ?> command) {
		if (!command.isDone() && GUARDED.contains(command.getType())) {
			command.completeExceptionally(new RedisConnectionException("Connection disconnected"));
		}
	}

}
