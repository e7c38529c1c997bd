package io.distributedlock.benchmarks.report;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
class QuartilesTests {

	@Test
	void quartilesAreInterpolated() {
		assertThat(Quartiles.of(List.of(5.0, 1.0, 4.0, 2.0, 3.0))).isEqualTo(new Quartiles(2, 3, 4));
		assertThat(Quartiles.of(List.of(4.0, 1.0, 3.0, 2.0))).isEqualTo(new Quartiles(1.75, 2.5, 3.25));
		assertThat(Quartiles.of(List.of(7.0))).isEqualTo(new Quartiles(7, 7, 7));
	}

	@Test
	void speedOfTheMachineCancelsOutWithinARound() {
		assertThat(Quartiles.ofRatios(List.of(105.0, 210.0, 52.5), List.of(100.0, 200.0, 50.0)))
			.hasToString("1.05 (1.05 to 1.05)");
	}

	@Test
	void medianOfTheRatiosIsNotTheRatioOfTheMedians() {
		assertThat(Quartiles.ofRatios(List.of(2.0, 4.0, 3.0), List.of(1.0, 2.0, 6.0)).median()).isEqualTo(2);
	}

	@Test
	void roundsWithoutADivisorAreLeftOut() {
		assertThat(Quartiles.ofRatios(List.of(1.0, 6.0), List.of(0.0, 2.0)).median()).isEqualTo(3);
		assertThat(Quartiles.ofRatios(List.of(1.0), List.of(0.0)).median()).isNaN();
	}

	@Test
	void smallRatiosKeepTwoDigits() {
		assertThat(new Quartiles(0.00812, 0.056, 124.26)).hasToString("0.056 (0.0081 to 124.3)");
	}

}
