package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Queues script calls with their parameters, until a test takes them and replies.
 */
public class ScriptedTransport extends RecordingTransport {

	private final Queue<ScriptCall> calls = new ConcurrentLinkedQueue<>();

	public boolean hasCalls() {
		return !this.calls.isEmpty();
	}

	public ScriptCall take() {
		return this.calls.remove();
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		this.calls.add(new ScriptCall(script.script(), texts(keys), texts(arguments), wanted, answer, null));
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		this.calls.add(
				new ScriptCall(script.script(), texts(keys), texts(arguments), answer::wanted, answer::script, answer));
	}

	public static List<String> texts(List<byte[]> values) {
		return values.stream().map(Ascii::text).toList();
	}

	public record ScriptCall(LockScript script, List<String> keys, List<String> arguments, BooleanSupplier wanted,
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> callback, @Nullable ReplicatedAnswer replicated) {

		public void reply(String text) {
			this.callback.accept(List.of(Ascii.bytes(text)), null);
		}

		public void fail(String error) {
			this.callback.accept(null, new IllegalStateException(error));
		}

		/** Returns the receiver of the reply to {@code WAIT}. */
		public ReplicatedAnswer waiting() {
			return Objects.requireNonNull(this.replicated, "The call does not wait for replicas");
		}

	}

}
