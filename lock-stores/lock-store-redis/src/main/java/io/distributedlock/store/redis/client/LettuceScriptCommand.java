package io.distributedlock.store.redis.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.function.BiConsumer;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.ScriptText;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * {@code EVALSHA} or {@code EVAL} with parameters that are bytes already. It writes them
 * directly, because {@link CommandArgs} allocates several objects for each parameter, and
 * it reports the result to a callback instead of a future.
 */
final class LettuceScriptCommand extends Command<byte[], byte[], List<byte[]>> {

	private static final int CRLF = ('\r' << 8) | '\n';

	private static final AtomicIntegerFieldUpdater<LettuceScriptCommand> REPORTED = AtomicIntegerFieldUpdater
		.newUpdater(LettuceScriptCommand.class, "reported");

	private final byte[] script;

	private final List<byte[]> keys;

	private final List<byte[]> arguments;

	private final @Nullable BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> callback;

	/** Set by the first completion, because Lettuce may report several. */
	private volatile int reported;

	LettuceScriptCommand(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			@Nullable BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> callback) {
		super(withSource ? CommandType.EVAL : CommandType.EVALSHA, new Strings());
		this.script = withSource ? script.source() : script.digest();
		this.keys = keys;
		this.arguments = arguments;
		this.callback = callback;
	}

	@Override
	public void complete() {
		super.complete();
		if (this.output.hasError()) {
			report(null, new RedisCommandExecutionException(this.output.getError()));
		}
		else {
			report(this.output.get(), null);
		}
	}

	@Override
	public boolean completeExceptionally(Throwable error) {
		super.completeExceptionally(error);
		report(null, error);
		return true;
	}

	@Override
	public void cancel() {
		super.cancel();
		report(null, new CancellationException());
	}

	private void report(@Nullable List<byte[]> reply, @Nullable Throwable error) {
		if (this.callback != null && REPORTED.compareAndSet(this, 0, 1)) {
			this.callback.accept(reply, error);
		}
	}

	/**
	 * Creates the arguments on demand. The Cluster client needs them to find the slot.
	 */
	@Override
	public CommandArgs<byte[], byte[]> getArgs() {
		if (this.args == null) {
			this.args = new CommandArgs<>(ByteArrayCodec.INSTANCE).add(this.script)
				.add(this.keys.size())
				.addKeys(this.keys)
				.addValues(this.arguments);
		}
		return this.args;
	}

	@Override
	public void encode(ByteBuf buffer) {
		writeHeader(buffer, '*', 3 + this.keys.size() + this.arguments.size());
		writeString(buffer, getType().getBytes());
		writeString(buffer, this.script);
		writeHeader(buffer, '$', Ascii.digits(this.keys.size()));
		writeDigits(buffer, this.keys.size());
		buffer.writeShort(CRLF);
		for (int i = 0; i < this.keys.size(); i++) {
			writeString(buffer, this.keys.get(i));
		}
		for (int i = 0; i < this.arguments.size(); i++) {
			writeString(buffer, this.arguments.get(i));
		}
	}

	private static void writeString(ByteBuf buffer, byte[] string) {
		writeHeader(buffer, '$', string.length);
		buffer.writeBytes(string).writeShort(CRLF);
	}

	private static void writeHeader(ByteBuf buffer, char type, int length) {
		buffer.writeByte(type);
		writeDigits(buffer, length);
		buffer.writeShort(CRLF);
	}

	private static void writeDigits(ByteBuf buffer, int number) {
		if (number >= 10) {
			writeDigits(buffer, number / 10);
		}
		buffer.writeByte('0' + number % 10);
	}

	/** Reads one string, or an array of strings. */
	private static final class Strings extends CommandOutput<byte[], byte[], List<byte[]>> {

		private boolean array;

		Strings() {
			super(ByteArrayCodec.INSTANCE, List.of());
		}

		@Override
		public void multi(int count) {
			if (!this.array) {
				this.array = true;
				this.output = new ArrayList<>(Math.max(0, count));
			}
		}

		@Override
		public void set(@Nullable ByteBuffer bytes) {
			byte[] string = (bytes != null) ? this.codec.decodeValue(bytes) : null;
			if (this.array) {
				this.output.add(string);
			}
			else if (string != null) {
				this.output = List.of(string);
			}
		}

	}

}
