package io.distributedlock.benchmarks.report;

import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The quartiles of a sample, with linear interpolation between its values. They are NaN
 * for an empty sample.
 *
 * @param lower the first quartile
 * @param median the median
 * @param upper the third quartile
 */
record Quartiles(double lower, double median, double upper) {

	static Quartiles of(List<Double> values) {
		double[] sorted = values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
		return new Quartiles(quantile(sorted, 0.25), quantile(sorted, 0.5), quantile(sorted, 0.75));
	}

	/**
	 * Returns the quartiles of the ratios within each round. A slow period of the machine
	 * affects both values of a round, and so cancels out. Rounds in which the divisor is
	 * zero are left out.
	 */
	static Quartiles ofRatios(List<Double> dividends, List<Double> divisors) {
		return of(IntStream.range(0, dividends.size())
			.filter((round) -> divisors.get(round) > 0)
			.mapToObj((round) -> dividends.get(round) / divisors.get(round))
			.toList());
	}

	private static double quantile(double[] sorted, double fraction) {
		if (sorted.length == 0) {
			return Double.NaN;
		}
		double position = fraction * (sorted.length - 1);
		double below = sorted[(int) Math.floor(position)];
		return below + (sorted[(int) Math.ceil(position)] - below) * (position - Math.floor(position));
	}

	/**
	 * Formats a ratio with at least two significant digits.
	 */
	static String format(double ratio) {
		int decimals = (ratio >= 10) ? 1 : 2;
		if (ratio > 0 && ratio < 0.1) {
			decimals = 1 - (int) Math.floor(Math.log10(ratio));
		}
		return String.format(Locale.ROOT, "%." + decimals + "f", ratio);
	}

	@Override
	public String toString() {
		return format(this.median) + " (" + format(this.lower) + " to " + format(this.upper) + ")";
	}

}
