package io.distributedlock.benchmarks.report;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;

/**
 * An SVG bar chart of a scenario's ratios, with whiskers between the quartiles. The
 * background is transparent, and all colors have a medium brightness, so that the chart
 * is readable on light and dark pages.
 */
final class Chart {

	static final String TEXT = "#767f8b";

	private static final int WIDTH = 840;

	private static final int LEFT = 330;

	private static final int LONGEST_BAR = 450;

	private static final int TOP = 54;

	private static final int ROW = 24;

	private Chart() {
	}

	static String of(Comparison comparison, String title) {
		Measurement reference = comparison.reference();
		int sign = comparison.time() ? 1 : -1;
		List<Measurement> rows = comparison.measurements()
			.stream()
			.sorted(Comparator.comparingDouble((row) -> sign * row.relativeTo(reference).median()))
			.toList();
		double scale = LONGEST_BAR
				/ rows.stream().mapToDouble((row) -> row.relativeTo(reference).upper()).max().orElse(1);
		int bottom = TOP + rows.size() * ROW;
		String axis = (comparison.time() ? "Time (lower is better)" : "Throughput (higher is better)")
				+ ", relative to: " + reference.contender().title() + ". Median and quartiles.";
		StringBuilder svg = new StringBuilder(format("""
				<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %1$d %2$d" width="%1$d" height="%2$d" role="img" \
				font-family="sans-serif" font-size="14" fill="%3$s">
				<title>%4$s</title>
				<text x="4" y="18" font-size="16" font-weight="bold">%4$s</text>
				<text x="4" y="38">%5$s</text>
				<path d="M%6$.1f %7$dV%8$d" stroke="%3$s" stroke-opacity="0.5" stroke-dasharray="3"/>
				""", WIDTH, bottom + 6, TEXT, escape(title), escape(axis), LEFT + scale, TOP - 4, bottom));
		for (int i = 0; i < rows.size(); i++) {
			svg.append(bar(rows.get(i), rows.get(i).relativeTo(reference), scale, TOP + i * ROW));
		}
		return svg.append("</svg>\n").toString();
	}

	private static String bar(Measurement row, Quartiles ratio, double scale, int y) {
		Library library = row.contender().library();
		String color = library.isPeer() ? "#d98a2b" : "#8b949e";
		double upper = LEFT + ratio.upper() * scale;
		return format("""
				<text x="%1$d" y="%2$d" text-anchor="end">%3$s</text>\
				<rect x="%4$d" y="%5$d" width="%6$.1f" height="18" fill="%7$s" fill-opacity="0.6"/>\
				<path d="M%8$.1f %9$dv10m0 -5H%10$.1fm0 -5v10" fill="none" stroke="%7$s" stroke-width="2"/>\
				<text x="%11$.1f" y="%2$d">%12$s</text>
				""", LEFT - 8, y + 14, escape(row.contender().title()), LEFT, y, ratio.median() * scale,
				library.isOurs() ? "#2f81f7" : color, LEFT + ratio.lower() * scale, y + 4, upper, upper + 8,
				Quartiles.format(ratio.median()));
	}

	static String format(String template, Object... values) {
		return String.format(Locale.ROOT, template, values);
	}

	private static String escape(String text) {
		return text.replace("&", "&amp;").replace("<", "&lt;");
	}

}
