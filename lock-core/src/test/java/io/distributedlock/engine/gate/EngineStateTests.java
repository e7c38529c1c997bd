package io.distributedlock.engine.gate;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.engine.gate.EngineState.Phase;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link EngineState}.
 */
class EngineStateTests {

	private static final int OPERATIONS = 5;

	private static final int LENGTH = 6;

	@Test
	void endOfAStopDoesNotAffectALaterStartOrStop() {
		EngineState state = new EngineState();
		Phase first = state.beginStop();
		state.start();
		state.endStop(first);
		assertThat(state.isRunning()).isTrue();
		Phase second = state.beginStop();
		state.endStop(first);
		assertThat(state.renews()).isTrue();
		state.endStop(second);
		assertThat(state.renews()).isFalse();
	}

	@Test
	void afterAnySequenceOfTransitionsARunningEngineRenewsAndAClosedOneStaysClosed() {
		for (int sequence = 0; sequence < Math.pow(OPERATIONS, LENGTH); sequence++) {
			EngineState state = new EngineState();
			List<Phase> stops = new ArrayList<>();
			boolean running = true;
			boolean closed = false;
			for (int step = 0, rest = sequence; step < LENGTH; step++, rest /= OPERATIONS) {
				int operation = rest % OPERATIONS;
				apply(operation, state, stops);
				closed |= operation == 2;
				running = !closed && (operation == 0 || running && operation != 1);
			}
			assertThat(List.of(state.isRunning(), state.isClosed())).isEqualTo(List.of(running, closed));
			assertThat(state.renews() ? !closed : !running).isTrue();
		}
	}

	private static void apply(int operation, EngineState state, List<Phase> stops) {
		switch (operation) {
			case 0 -> state.start();
			case 1 -> stops.add(state.beginStop());
			case 2 -> state.close();
			default -> {
				if (!stops.isEmpty()) {
					state.endStop(stops.remove((operation == 3) ? 0 : stops.size() - 1));
				}
			}
		}
	}

}
