package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;

import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A call that queues for a blocking client may be sent after the trust in the server has
 * ended, so it verifies the server itself (rule R18).
 */
class BacklogTests {

	private static final RedisDialect DIALECT = RedisDialect.common(new KeyLayout("lock:", false));

	private static final Duration MINUTE = Duration.ofMinutes(1);

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void onlyTheBacklogOfABlockingClientVerifiesTheServer(boolean blocking) {
		ScriptedTransport transport = new ScriptedTransport() {
			@Override
			public boolean pipelines() {
				return !blocking;
			}
		};
		Primaries primaries = new Primaries(DIALECT, "nowhere", "jvm-1",
				new Replication(ReplicaRule.NONE, transport, DIALECT, new PrimaryTracker(), null));
		// A verification in the future is trusted for the whole test.
		long later = System.nanoTime() + MINUTE.toNanos();
		primaries.reported(0, new ServerReport(1_800_000_000_000_000L, 0, "a", 0, "", ""), later, later);
		try (Dispatcher dispatcher = new Dispatcher(transport, primaries, new Heartbeat(transport, MINUTE))) {
			for (int call = 1; call <= 40 * transport.maxCalls(); call++) {
				dispatcher.sendAlone(new StubOperation(LockScript.LEASE, true));
				List<String> arguments = transport.take().arguments();
				boolean verifies = arguments.get(arguments.size() - 1).startsWith("0a,");
				assertThat(verifies).as("call %d", call).isEqualTo(blocking && call > 4 * transport.maxCalls());
			}
		}
	}

}
