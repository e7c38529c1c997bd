package io.distributedlock.spi.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.CoreSeeds;
import io.distributedlock.spi.StoreException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class PendingCommandTests {

	private final PendingCommand<String> command = new PendingCommand<>(System.nanoTime());

	@Test
	void commandCannotBeSentWhileItsTimeoutIsBeingReported() {
		AtomicBoolean maySend = new AtomicBoolean(true);
		this.command.giveUp((sent) -> {
			maySend.set(this.command.markSent());
			return timedOut(sent);
		});
		assertThat(maySend).isFalse();
		assertThat(failure(this.command).mayHaveExecuted()).isFalse();
	}

	@Test
	void rejectionOfTheOnlyTransmissionIsReportedAsNotExecuted() {
		this.command.markSent();
		this.command.fail(StoreFailures.notExecuted("Rejected", null));
		assertThat(failure(this.command).mayHaveExecuted()).isFalse();
	}

	@Test
	void rejectionAfterAnEarlierWriteIsReportedAsUnknown() {
		this.command.markSent();
		this.command.markPossiblyExecuted();
		this.command.markUnsent();
		this.command.fail(StoreFailures.notExecutedRetryable("Rejected", null));
		assertThat(failure(this.command).mayHaveExecuted()).isTrue();
		assertThat(failure(this.command).isRetryable()).isTrue();
		assertThat(failure(this.command)).hasMessage("Rejected");
	}

	@Test
	void timeoutIsReportedAsNotExecutedExactlyIfNoTransmissionCanHaveAnEffect() {
		Random random = new Random(CoreSeeds.fixed(39));
		for (int round = 0; round < 2000; round++) {
			PendingCommand<String> pending = new PendingCommand<>(0);
			List<String> steps = new ArrayList<>();
			boolean inFlight = false;
			boolean written = false;
			for (int step = random.nextInt(7); step > 0; step--) {
				if (!inFlight) {
					assertThat(pending.markSent()).isTrue();
					steps.add("sent");
				}
				else if (random.nextInt(4) == 0) {
					pending.markPossiblyExecuted();
					written = true;
					steps.add("written");
				}
				else {
					pending.markUnsent();
					steps.add("rejected");
				}
				inFlight = !inFlight;
			}
			pending.giveUp(PendingCommandTests::timedOut);
			assertThat(failure(pending).mayHaveExecuted()).as("%s", steps).isEqualTo(inFlight || written);
			pending.markUnsent();
			assertThat(pending.markSent()).as("%s", steps).isFalse();
		}
	}

	static StoreException timedOut(boolean sent) {
		return StoreFailures.noReply("Timed out", sent, null);
	}

	static StoreException failure(PendingCommand<?> command) {
		return (StoreException) command.handle((reply, failure) -> failure).getNow(null);
	}

}
