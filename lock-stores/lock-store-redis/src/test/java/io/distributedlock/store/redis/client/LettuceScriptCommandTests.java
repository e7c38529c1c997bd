package io.distributedlock.store.redis.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.protocol.ScriptText;
import io.distributedlock.test.contract.Seeds;
import io.lettuce.core.protocol.Command;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LettuceScriptCommand}.
 */
class LettuceScriptCommandTests {

	private static final ScriptText SCRIPT = LockScript.LEASE.text(ScriptClock.TIME);

	@Test
	void encodesTheSameBytesAsLettuce() {
		Random random = new Random(Seeds.fixed(1));
		for (int i = 0; i < 100; i++) {
			LettuceScriptCommand command = new LettuceScriptCommand(SCRIPT, random.nextBoolean(), strings(random),
					strings(random), null);
			ByteBuf actual = Unpooled.buffer();
			ByteBuf expected = Unpooled.buffer();
			command.encode(actual);
			new Command<>(command.getType(), command.getOutput(), command.getArgs()).encode(expected);
			assertThat(actual).isEqualTo(expected);
		}
	}

	@Test
	void reportsOnlyTheFirstCompletion() {
		List<Throwable> errors = new ArrayList<>();
		LettuceScriptCommand command = new LettuceScriptCommand(SCRIPT, false, List.of(), List.of(),
				(reply, error) -> errors.add(error));
		command.getOutput().setError(ByteBuffer.wrap("NOSCRIPT".getBytes(StandardCharsets.US_ASCII)));
		command.complete();
		command.completeExceptionally(new IllegalStateException("disconnected"));
		command.cancel();
		assertThat(errors).extracting(Throwable::getMessage).containsExactly("NOSCRIPT");
	}

	private static List<byte[]> strings(Random random) {
		return Stream.generate(() -> {
			byte[] string = new byte[random.nextInt(120)];
			random.nextBytes(string);
			return string;
		}).limit(random.nextInt(120)).toList();
	}

}
