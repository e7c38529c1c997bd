package io.distributedlock.benchmarks.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.report.FleetResults.Row;

/**
 * The SVG line charts of the fleets. Releases are left out, and so are scenarios with
 * pauses, whose load is not comparable.
 */
final class FleetChart {

	private static final int BOTTOM = 250;

	private static final int HEIGHT = 210;

	private static final int WIDTH = 340;

	private static final int MOST_INSTANCES = 100;

	private static final int RUSH_WIDTH = 215;

	private static final int RUSH_CAPACITY = 200;

	private static final int STEPS = 5;

	private static final int LEGEND_COLUMN = 165;

	private final StringBuilder svg = new StringBuilder();

	private final List<Row> rows;

	private final List<FleetContender> contenders;

	private FleetChart(List<Row> rows) {
		this.rows = rows.stream()
			.filter((row) -> row.scenario().pauseMillis() == 0 && !row.contender().needsRelease())
			.toList();
		this.contenders = this.rows.stream().map(Row::contender).distinct().toList();
	}

	static String of(List<Row> rows) {
		FleetChart chart = new FleetChart(rows);
		chart.begin("Throughput and longest wait against the number of instances");
		chart.panel(55, "Calls/s (higher is better)", Row::callsPerSecond);
		chart.panel(475, "Longest wait in ms (lower is better)", Row::longestWaitMillis);
		int x = 10;
		for (FleetContender contender : chart.contenders) {
			chart.line(contender, x + ",315 " + (x + 26) + ",315");
			chart.text(x + 32, 320, "start", contender.title());
			x += LEGEND_COLUMN;
		}
		return chart.svg + "</svg>\n";
	}

	/**
	 * Returns the served against the offered load, with a panel for each kind of lock.
	 */
	static String ofRush(List<Row> rows) {
		FleetChart chart = new FleetChart(rows);
		chart.begin("Served against offered calls per second");
		for (FleetLock kind : FleetLock.values()) {
			chart.rushPanel(45 + 275 * kind.ordinal(), kind);
		}
		return chart.svg + "</svg>\n";
	}

	private void begin(String title) {
		add("""
				<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 840 330" width="840" height="330" role="img" \
				font-family="sans-serif" font-size="13" fill="%s">
				<title>%s</title>
				""", Chart.TEXT, title);
	}

	private void rushPanel(int left, FleetLock kind) {
		text(left, 20, "start", "Served calls/s, " + kind.name().toLowerCase(Locale.ROOT));
		for (int i = 0; i <= STEPS; i++) {
			int y = BOTTOM - i * HEIGHT / STEPS;
			add("<path d=\"M%d %dh%d\" stroke=\"%s\" stroke-opacity=\"0.3\"/>\n", left, y, RUSH_WIDTH, Chart.TEXT);
			text(left - 6, y + 4, "end", Integer.toString(i * RUSH_CAPACITY / STEPS));
		}
		List<FleetScenario> scenarios = FleetScenario.ALL.stream().filter(FleetScenario::hasRateOnOneKey).toList();
		scenarios
			.forEach((each) -> text(left + rushX(each), BOTTOM + 18, "middle", Integer.toString(each.offeredLoad())));
		text(left + RUSH_WIDTH / 2, BOTTOM + 38, "middle", "Offered calls/s (logarithmic)");
		int legend = left;
		for (FleetContender contender : this.contenders.stream().filter((each) -> each.kind() == kind).toList()) {
			List<String> points = new ArrayList<>();
			for (Row row : this.rows.stream().filter((each) -> each.contender().equals(contender)).toList()) {
				int x = left + rushX(row.scenario());
				long y = BOTTOM - Math.round(row.callsPerSecond() / RUSH_CAPACITY * HEIGHT);
				add("<circle cx=\"%d\" cy=\"%d\" r=\"3\" fill=\"%s\"/>\n", x, y, color(contender));
				points.add(x + "," + y);
			}
			line(contender, String.join(" ", points));
			line(contender, legend + ",315 " + (legend + 26) + ",315");
			text(legend + 32, 320, "start", new FleetContender(contender.libraries(), FleetLock.ORDINARY).title());
			legend += 120;
		}
	}

	/** The axis runs from half of the capacity to ten times the capacity. */
	private static int rushX(FleetScenario scenario) {
		return (int) (RUSH_WIDTH * Math.log(2.0 * scenario.offeredLoad() / RUSH_CAPACITY) / Math.log(20));
	}

	private void panel(int left, String title, ToDoubleFunction<Row> value) {
		double step = 100 * Math.max(1, Math.ceil(this.rows.stream().mapToDouble(value).max().orElse(0) / STEPS / 100));
		add("<text x=\"%d\" y=\"20\" font-size=\"16\" font-weight=\"bold\">%s</text>\n", left, title);
		for (int i = 0; i <= STEPS; i++) {
			int y = BOTTOM - i * HEIGHT / STEPS;
			add("<path d=\"M%d %dh%d\" stroke=\"%s\" stroke-opacity=\"0.3\"/>\n", left, y, WIDTH, Chart.TEXT);
			text(left - 6, y + 4, "end", Chart.format("%,.0f", i * step));
			text(left + i * WIDTH / STEPS, BOTTOM + 18, "middle", Integer.toString(i * MOST_INSTANCES / STEPS));
		}
		text(left + WIDTH / 2, BOTTOM + 38, "middle", "Instances");
		for (FleetContender contender : this.contenders) {
			List<String> points = new ArrayList<>();
			for (Row row : this.rows) {
				if (row.contender().equals(contender)) {
					int x = left + row.scenario().instances() * WIDTH / MOST_INSTANCES;
					long y = BOTTOM - Math.round(value.applyAsDouble(row) / (step * STEPS) * HEIGHT);
					add("<circle cx=\"%d\" cy=\"%d\" r=\"3\" fill=\"%s\"/>\n", x, y, color(contender));
					points.add(x + "," + y);
				}
			}
			line(contender, String.join(" ", points));
		}
	}

	private void line(FleetContender contender, String points) {
		add("<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\" stroke-dasharray=\"%s\"/>\n",
				points, color(contender), (contender.kind() == FleetLock.FAIR) ? "6 4" : "none");
	}

	private void text(int x, int y, String anchor, String text) {
		add("<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, text);
	}

	private void add(String template, Object... values) {
		this.svg.append(Chart.format(template, values));
	}

	private static String color(FleetContender contender) {
		return switch (contender.libraries().get(0)) {
			case OURS -> "#2f81f7";
			case REDISSON -> "#d98a2b";
			default -> "#8b949e";
		};
	}

}
