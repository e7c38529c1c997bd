package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.primary.TestPrimaries;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests which calls send the source of a script that the server lacks.
 */
class ScriptUploadsTests {

	private static final String NOSCRIPT = "NOSCRIPT No matching script. Please use EVAL.";

	private static final ScriptText FAIR = LockScript.FAIR.text(ScriptClock.TIME);

	private final List<LockScript> sources = new ArrayList<>();

	private final ScriptedTransport transport = new ScriptedTransport() {

		@Override
		public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
				BooleanSupplier wanted, BiConsumer<List<byte[]>, Throwable> answer) {
			if (withSource) {
				ScriptUploadsTests.this.sources.add(script.script());
			}
			super.run(script, withSource, keys, arguments, wanted, answer);
		}

	};

	private final Primaries primaries = TestPrimaries.unverified(this.transport,
			RedisDialect.common(new KeyLayout("lock:", false)));

	@AutoClose
	private final Dispatcher dispatcher = new Dispatcher(this.transport, this.primaries,
			new Heartbeat(this.transport, Duration.ofMinutes(1)));

	@ParameterizedTest
	@ValueSource(ints = { 1, 500, 5000 })
	void callsInFlightSendEachSourceOnce(int calls) {
		List<StubOperation> operations = new ArrayList<>(send(LockScript.FAIR, calls));
		operations.addAll(send(LockScript.SHARE, calls));
		takeAll().forEach((call) -> call.fail(NOSCRIPT));
		takeAll().forEach((call) -> call.reply("Y"));
		assertThat(this.sources).containsExactly(LockScript.FAIR, LockScript.SHARE);
		assertThat(operations).allSatisfy((operation) -> assertThat(operation).isCompleted());
	}

	@Test
	void callSendsTheSourceIfItsServerStillLacksIt() {
		send(LockScript.FAIR, 3);
		takeAll().forEach((call) -> call.fail(NOSCRIPT));
		this.transport.take().reply("Y");
		takeAll().forEach((call) -> call.fail(NOSCRIPT));
		assertThat(this.sources).hasSize(3);
	}

	@Test
	void everyRestorationSendsTheSource() {
		send(LockScript.RECOVER, 3);
		takeAll().forEach((call) -> call.fail(NOSCRIPT));
		assertThat(this.sources).hasSize(3);
	}

	@ParameterizedTest
	@CsvSource({ "19, false", "20, false", "21, true" })
	void uploadServesOnlyTheCallsThatBeganBeforeIt(long sentAt, boolean sendsSource) {
		ScriptUploads uploads = new ScriptUploads(this.primaries, this.transport);
		assertThat(uploads.claim(FAIR, 0, 10, 20)).isTrue();
		assertThat(uploads.claim(FAIR, 0, sentAt, 30)).isEqualTo(sendsSource);
	}

	@ParameterizedTest
	@CsvSource({ "a, a, false", "a, b, true", "a, , true", ", a, true", ", , true" })
	void uploadToAClusterServesOnlyTheCallsOfTheSamePrimary(String first, String second, boolean sendsSource) {
		ScriptedTransport cluster = new ScriptedTransport() {

			@Override
			public boolean cluster() {
				return true;
			}

		};
		Primaries shards = TestPrimaries.unverified(cluster, RedisDialect.common(new KeyLayout("lock:", true)));
		report(shards, 0, first);
		report(shards, 1, second);
		ScriptUploads uploads = new ScriptUploads(shards, cluster);
		assertThat(uploads.claim(FAIR, 0, 10, 20)).isTrue();
		assertThat(uploads.claim(FAIR, 1, 10, 30)).isEqualTo(sendsSource);
	}

	private static void report(Primaries primaries, int bucket, String id) {
		if (id != null) {
			long now = System.nanoTime();
			primaries.reported(bucket, new ServerReport(1_800_000_000_000_000L, 0, id, 0, "", ""), now, now);
		}
	}

	private List<StubOperation> send(LockScript script, int calls) {
		List<StubOperation> operations = Stream.generate(() -> new StubOperation(script, false)).limit(calls).toList();
		operations.forEach(this.dispatcher::sendAlone);
		return operations;
	}

	private List<ScriptCall> takeAll() {
		List<ScriptCall> calls = new ArrayList<>();
		while (this.transport.hasCalls()) {
			calls.add(this.transport.take());
		}
		return calls;
	}

}
