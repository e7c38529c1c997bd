package io.distributedlock.store.redis.client;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LettuceReplayGuard}. A real server cannot force the race that leaves a
 * command in Lettuce's buffer.
 */
class LettuceReplayGuardTests {

	@Test
	void failsOnlyTheScriptsThatAreWrittenBeforeTheChannelIsActive() {
		EmbeddedChannel channel = new EmbeddedChannel();
		channel.pipeline().addLast(new LettuceReplayGuard());
		assertThat(write(channel, CommandType.HELLO).isDone()).isFalse();
		assertThat(write(channel, CommandType.EVALSHA).isCompletedExceptionally()).isTrue();
		channel.pipeline().fireChannelActive();
		assertThat(write(channel, CommandType.EVALSHA).isDone()).isFalse();
	}

	private static AsyncCommand<byte[], byte[], String> write(EmbeddedChannel channel, CommandType type) {
		AsyncCommand<byte[], byte[], String> command = new AsyncCommand<>(
				new Command<>(type, new StatusOutput<>(ByteArrayCodec.INSTANCE)));
		channel.writeOutbound(command);
		return command;
	}

}
