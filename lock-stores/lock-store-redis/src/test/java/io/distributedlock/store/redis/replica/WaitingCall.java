package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.client.Destination;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.startup.Transports;

import org.springframework.data.redis.connection.RedisConnectionFactory;

import static org.awaitility.Awaitility.await;

/**
 * A call of a script that returns the number in a key, followed by WAIT.
 *
 * @param demanded the number of replicas
 * @param patience the timeout of WAIT
 * @param reply receives the result of the script
 * @param acknowledged receives the result of WAIT
 */
record WaitingCall(int demanded, Duration patience, CompletableFuture<List<String>> reply,
		CompletableFuture<Integer> acknowledged) implements RedisTransport.ReplicatedAnswer {

	static final Duration LONG = Duration.ofSeconds(30);

	/** More replicas than any test has, so that WAIT blocks. */
	static final int TOO_MANY = 9;

	WaitingCall(int demanded, Duration patience) {
		this(demanded, patience, new CompletableFuture<>(), new CompletableFuture<>());
	}

	static RedisTransport open(RedisConnectionFactory factory) {
		return Transports.open(Destination.of(factory), new PrimaryTracker(), StoreFixture.TIMEOUT, true);
	}

	static WaitingCall send(RedisTransport transport, String key) {
		return new WaitingCall(0, LONG).send(transport, LockScript.MARKS, true, key);
	}

	WaitingCall send(RedisTransport transport, LockScript script, boolean withSource, String key) {
		transport.runAndWait(script.text(ScriptClock.TIME), withSource, List.of(Ascii.bytes(key)), List.of(), this);
		return this;
	}

	/** Blocks all connections to a primary in WAIT, so that further calls queue up. */
	static void occupy(RedisTransport transport, RedisServerProcess primary, String key) {
		IntStream.range(0, ReplicaCalls.CONNECTIONS)
			.forEach((i) -> new WaitingCall(TOO_MANY, LONG).send(transport, LockScript.MARKS, true, key).awaitReply());
		await().until(() -> blocked(primary).size() == ReplicaCalls.CONNECTIONS);
	}

	/** Ends one WAIT, as if it had timed out. */
	static void unblockOne(RedisServerProcess primary) {
		primary.command("CLIENT", "UNBLOCK", blocked(primary).get(0));
	}

	static List<String> blocked(RedisServerProcess primary) {
		return Arrays.stream(primary.command("CLIENT", "LIST").split("\n"))
			.filter((line) -> line.contains(" flags=b "))
			.map((line) -> line.substring("id=".length(), line.indexOf(' ')))
			.toList();
	}

	static int count(RedisServerProcess server, String command) {
		Matcher calls = Pattern.compile("cmdstat_" + command + ":calls=(\\d+)")
			.matcher(server.command("INFO", "commandstats"));
		return calls.find() ? Integer.parseInt(calls.group(1)) : 0;
	}

	List<String> awaitReply() {
		return StoreFixture.get(this.reply);
	}

	int awaitReplicas() {
		awaitReply();
		return StoreFixture.get(this.acknowledged);
	}

	@Override
	public boolean wanted() {
		return true;
	}

	@Override
	public long deadline() {
		return System.nanoTime() + LONG.toNanos();
	}

	@Override
	public long waitUntil() {
		return deadline();
	}

	@Override
	public void script(List<byte[]> answer, Throwable error) {
		if (error != null) {
			this.reply.completeExceptionally(error);
		}
		else {
			this.reply.complete(answer.stream().map(Ascii::text).toList());
		}
	}

	@Override
	public void replicas(int count) {
		this.acknowledged.complete(count);
	}

	@Override
	public void unknown(Throwable error) {
		this.acknowledged.completeExceptionally(error);
	}

}
