package io.distributedlock.store.etcd.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.store.etcd.client.ClientFixture;
import io.distributedlock.store.etcd.client.EtcdErrors;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.client.RevisionGuard;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.Transactions;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What an answer means that comes in the moment in which its command ends.
 */
@Tag("gate")
class OperationTests {

	@Test
	void aCommandWhoseTimeEndsWithItsAnswerMayHaveBeenExecuted() throws IOException {
		try (Gateway closed = Gateway.closed();
				Client client = Client.builder().endpoints("http://" + closed.address()).build()) {
			Timers timers = new Timers("test");
			EtcdErrors errors = new EtcdErrors("nobody", "/x/");
			Transactions transactions = new Transactions(client.getKVClient(), new RevisionGuard(), errors, timers);
			DeadlineWatch deadlines = new DeadlineWatch("test", "test", errors::timedOut, errors::closed);
			Probe probe = new Probe(
					new Context(new KeyLayout("/x/"), "jvm-1", Duration.ofSeconds(1), Duration.ofSeconds(1), errors,
							timers, transactions, null, null, null, null, null, null, deadlines));
			probe.start();
			ClientFixture.answer(probe.sent.join());
			deadlines.close();
			timers.close();
			assertThatExceptionOfType(CompletionException.class).isThrownBy(probe::join)
				.havingCause()
				.isInstanceOfSatisfying(StoreException.class, (ex) -> assertThat(ex.mayHaveExecuted()).isTrue());
		}
	}

	/**
	 * A command that needs one more step after its first answer.
	 */
	private static final class Probe extends Operation<Boolean> {

		private final CompletableFuture<Request> sent = new CompletableFuture<>();

		Probe(Context context) {
			super(context, LockKey.of("stock", 42), Duration.ofSeconds(10));
		}

		@Override
		void step() {
			Request request = request((answer) -> {
			}).delete(record());
			submit(request);
			this.sent.complete(request);
		}

	}

}
