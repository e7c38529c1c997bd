package io.distributedlock.engine;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.LockSettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests for the range checks of {@link LockEngine.Builder}.
 */
class LockEngineBuilderTests {

	static Stream<Arguments> durations() {
		LockEngine.Builder builder = LockEngine.builder();
		return Stream.of(setting("handoff time", "greater than 0", (time) -> builder.handoff(64, time)),
				setting("recheck interval", "greater than 0", builder::recheck),
				setting("command timeout", "greater than 0", builder::commandTimeout),
				setting("probe interval", "greater than 0", builder::probeInterval),
				setting("deadlock threshold", "at least 1ms", builder::deadlockThreshold));
	}

	private static Arguments setting(String name, String lowerBound, Consumer<Duration> setter) {
		return Arguments.of(name, lowerBound, setter);
	}

	@ParameterizedTest(name = "{0}")
	@MethodSource("durations")
	void rejectionNamesTheViolatedBound(String name, String lowerBound, Consumer<Duration> setter) {
		Duration tooLong = LockSettings.MAX_DURATION.plusNanos(1);
		assertThatIllegalArgumentException().isThrownBy(() -> setter.accept(tooLong))
			.withMessage("The %s is %s, but it must be at most 3650d.", name, tooLong);
		assertThatIllegalArgumentException().isThrownBy(() -> setter.accept(Duration.ZERO))
			.withMessageStartingWith("The %s is PT0S, but it must be %s.", name, lowerBound);
		assertThatNoException().isThrownBy(() -> setter.accept(LockSettings.MAX_DURATION));
	}

}
