package io.distributedlock.store.jdbc.operation;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.StoreFailures;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests which timeouts are an overload, in virtual time (rule D43). */
class BacklogTests {

	private static final long TIMEOUT = 1000;

	private static final StoreException UNSENT = StoreFailures.noReply("Timed out.", false, null);

	private static final StoreException SENT = StoreFailures.noReply("Timed out.", true, null);

	private final Backlog backlog = new Backlog(0);

	private final Backlog.Timing command = this.backlog.start(0, TIMEOUT);

	@Test
	void unsentCommandIsAnOverloadWhileTheDatabaseAnswers() {
		other(0, 0, 1, true);
		assertThat(this.command.explain(UNSENT, TIMEOUT)).isInstanceOf(BacklogException.class)
			.matches((failure) -> failure instanceof StoreException ex && !ex.mayHaveExecuted() && ex.isRetryable());
		assertThat(this.command.explain(new BusyPoolException(UNSENT), TIMEOUT)).isInstanceOf(BacklogException.class)
			.hasMessageContaining("@LockDataSource");
	}

	@Test
	void unsentCommandIsAnOutageIfTheDatabaseHasStoppedAnswering() {
		other(-500, -100, 0, true);
		other(0, 500, 900, false);
		assertThat(this.command.explain(UNSENT, TIMEOUT)).isSameAs(UNSENT);
		assertThat(this.command.isHopeless(TIMEOUT - 1)).isFalse();
		assertThat(this.backlog.exists(TIMEOUT)).isFalse();
	}

	@Test
	void commandThatWasSentLateIsAnOverloadWithAnUnknownOutcome() {
		this.command.sent(100);
		other(900, 900, 901, true);
		assertThat(this.command.explain(SENT, TIMEOUT)).isInstanceOfSatisfying(BacklogException.class,
				(failure) -> assertThat(failure.mayHaveExecuted()).isTrue());
	}

	@Test
	void commandThatWaitsForALockedRowIsAnOverloadOnlyIfOtherCommandsAreDelayed() {
		this.command.sent(0);
		this.command.returned(450, false);
		this.command.sent(549);
		other(900, 900, 901, true);
		assertThat(this.command.explain(SENT, TIMEOUT)).isSameAs(SENT);
		other(800, 900, 901, true);
		assertThat(this.command.explain(SENT, TIMEOUT)).isInstanceOf(BacklogException.class);
	}

	@Test
	void commandIsHopelessInTheLastQuarterOfItsTimeout() {
		other(0, 600, 700, true);
		assertThat(this.command.isHopeless(750)).isFalse();
		assertThat(this.command.isHopeless(751)).isTrue();
	}

	private void other(long submittedAt, long sentAt, long returnedAt, boolean answered) {
		Backlog.Timing other = this.backlog.start(submittedAt, submittedAt + TIMEOUT);
		other.sent(sentAt);
		other.returned(returnedAt, answered);
	}

}
