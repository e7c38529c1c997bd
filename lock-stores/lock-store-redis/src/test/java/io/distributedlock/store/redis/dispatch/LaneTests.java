package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;

import static org.assertj.core.api.Assertions.assertThat;

class LaneTests {

	private final List<List<Operation<?>>> sent = new ArrayList<>();

	private final List<Runnable> ends = new ArrayList<>();

	private Lane lane(int window) {
		return lane(window, Integer.MAX_VALUE);
	}

	private Lane lane(int window, int large) {
		return new Lane(window, large, (operations, ended) -> {
			this.sent.add(operations);
			this.ends.add(ended);
		});
	}

	@Test
	void loneOperationIsSentAtOnceAndAlone() {
		Lane lane = lane(1);
		lane.submit(new Nothing());
		assertThat(this.sent).hasSize(1);
		this.ends.get(0).run();
		lane.submit(new Nothing());
		assertThat(this.sent).hasSize(2).allMatch((call) -> call.size() == 1);
	}

	@Test
	void whatComesMeanwhileGoesTogetherAtMostSixtyFour() {
		Lane lane = lane(1);
		for (int i = 0; i < 101; i++) {
			lane.submit(new Nothing());
		}
		assertThat(this.sent).hasSize(1);
		this.ends.get(0).run();
		this.ends.get(1).run();
		assertThat(this.sent).extracting(List::size).containsExactly(1, 64, 36);
		this.ends.get(2).run();
		lane.submit(new Nothing());
		assertThat(this.sent).extracting(List::size).containsExactly(1, 64, 36, 1);
	}

	@Test
	void asManyCallsAreUnderWayAsTheWindowAllows() {
		Lane lane = lane(3);
		lane.submit(java.util.stream.Stream.generate(Nothing::new).limit(300).toList());
		assertThat(this.sent).extracting(List::size).containsExactly(64, 64, 64);
	}

	@Test
	void blockedCallersSendOutsideTheWindowUnlessCallsAreLarge() {
		Lane lane = lane(1, 4);
		for (int i = 0; i < 5; i++) {
			lane.submit(new Nothing());
		}
		for (int i = 0; i < 4; i++) {
			assertThat(lane.sendForBlockedCaller(new Nothing())).isTrue();
		}
		assertThat(lane.sendForBlockedCaller(new Nothing())).isFalse();
		this.ends.get(1).run();
		this.ends.get(0).run();
		assertThat(this.sent.get(5)).hasSize(4);
		assertThat(lane.sendForBlockedCaller(new Nothing())).isFalse();
		this.ends.get(5).run();
		for (int i = 0; i < 4; i++) {
			lane.submit(new Nothing());
			this.ends.get(6 + i).run();
		}
		assertThat(lane.sendForBlockedCaller(new Nothing())).isTrue();
	}

	@Test
	void largeCallOfReleasesDoesNotStopBlockedCallersFromSending() {
		Lane lane = lane(1, 4);
		lane.submit(java.util.stream.Stream.generate(() -> new Nothing(false)).limit(5).toList());
		assertThat(this.sent).extracting(List::size).containsExactly(5);
		assertThat(lane.sendForBlockedCaller(new Nothing())).isTrue();
	}

	@Test
	void smallCallsGoSideBySideAndALargeOneGoesAlone() {
		Lane lane = lane(2, 4);
		for (int i = 0; i < 12; i++) {
			lane.submit(new Nothing());
		}
		assertThat(this.sent).extracting(List::size).containsExactly(1, 1);
		this.ends.get(0).run();
		assertThat(this.sent).extracting(List::size).containsExactly(1, 1, 10);
		this.ends.get(1).run();
		lane.submit(new Nothing());
		lane.submit(new Nothing());
		assertThat(this.sent).hasSize(3);
		this.ends.get(2).run();
		assertThat(this.sent).extracting(List::size).containsExactly(1, 1, 10, 2);
		// Calls run one at a time until four small ones have ended; one already has.
		for (int calls = 4; calls < 7; calls++) {
			lane.submit(new Nothing());
			assertThat(this.sent).hasSize(calls);
			this.ends.get(calls - 1).run();
		}
		lane.submit(new Nothing());
		assertThat(this.sent).hasSize(8);
	}

	@Test
	void operationThatEndedWhileItWaitedIsNotSent() {
		Lane lane = lane(1);
		lane.submit(new Nothing());
		Nothing expired = new Nothing();
		lane.submit(expired);
		expired.fail(new StoreException("too late", false, true, null));
		this.ends.get(0).run();
		assertThat(this.sent).hasSize(1);
		lane.submit(new Nothing());
		assertThat(this.sent).hasSize(2);
	}

	@Test
	void callsThatFailAtOnceDoNotPileUpOnTheStack() {
		AtomicInteger count = new AtomicInteger();
		Lane lane = new Lane(16, 4, (operations, ended) -> {
			count.addAndGet(operations.size());
			ended.run();
		});
		lane.submit(java.util.stream.Stream.generate(Nothing::new).limit(1_000_000).toList());
		assertThat(count).hasValue(1_000_000);
	}

	private static final class Nothing extends Operation<String> {

		private final boolean mayGrant;

		Nothing() {
			this(true);
		}

		Nothing(boolean mayGrant) {
			super(LockScript.LEASE, LockKey.of("any"), 0, System.nanoTime() + Duration.ofSeconds(1).toNanos());
			this.mayGrant = mayGrant;
		}

		@Override
		protected boolean mayGrant() {
			return this.mayGrant;
		}

		@Override
		protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
			throw new UnsupportedOperationException();
		}

		@Override
		protected void body(List<byte[]> keys, List<byte[]> arguments) {
			throw new UnsupportedOperationException();
		}

		@Override
		protected void answered(Answer answer, long sentAt, long receivedAt) {
			throw new UnsupportedOperationException();
		}

	}

}
