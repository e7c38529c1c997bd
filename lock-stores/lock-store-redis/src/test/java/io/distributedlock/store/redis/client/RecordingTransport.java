package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Takes what it is given, and answers when the test says so.
 */
public class RecordingTransport implements RedisTransport {

	private final List<BiConsumer<@Nullable List<byte[]>, @Nullable Throwable>> answers = new CopyOnWriteArrayList<>();

	/** For each message, what to run when it is taken. */
	final List<Runnable> published = new CopyOnWriteArrayList<>();

	int pings;

	int resubscriptions;

	/**
	 * Returns what takes the answer, for each script.
	 */
	public List<BiConsumer<@Nullable List<byte[]>, @Nullable Throwable>> answers() {
		return this.answers;
	}

	@Override
	public boolean cluster() {
		return false;
	}

	@Override
	public boolean pipelines() {
		return true;
	}

	@Override
	public String address() {
		return "nowhere";
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		this.answers.add(answer);
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		throw new UnsupportedOperationException();
	}

	@Override
	public void publish(byte[] channel, byte[] message, Runnable taken) {
		this.published.add(taken);
	}

	@Override
	public void subscribe(byte[] channel, Subscriber subscriber) {
		throw new UnsupportedOperationException();
	}

	@Override
	public void resubscribe() {
		this.resubscriptions++;
	}

	@Override
	public void ping() {
		this.pings++;
	}

	@Override
	public String info(String section) {
		throw new UnsupportedOperationException();
	}

	@Override
	public void close() {
		// Nothing is open.
	}

}
