package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.BreachDescriptor;
import io.distributedlock.boot.autoconfigure.incident.Breaches.Losses;
import io.distributedlock.boot.autoconfigure.incident.Outages.Outage;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the incident page that show outages and lost locks.
 */
final class IncidentSection {

	private final HtmlPage page;

	private final BiFunction<String, String, Object> link;

	/**
	 * Creates the section.
	 * @param link returns the table cell for an id and a store
	 */
	IncidentSection(HtmlPage page, BiFunction<String, String, Object> link) {
		this.page = page;
		this.link = link;
	}

	void writeAlerts(@Nullable String error, Incidents incidents) {
		List<String> alerts = new ArrayList<>();
		if (error != null) {
			alerts.add(error);
		}
		incidents.outages().forEach((outage) -> alerts.add(describe(outage)));
		Losses losses = incidents.losses();
		if (losses != null) {
			alerts.add("This instance lost " + locks(losses.count()) + " " + period(losses.first(), losses.latest())
					+ ".");
		}
		this.page.alerts(alerts);
	}

	private static String describe(Outage outage) {
		String store = "Store '" + outage.store() + "' ";
		Instant end = outage.end();
		return (end != null) ? store + "was unavailable " + period(outage.start(), end) + "."
				: store + "has been unavailable since " + time(outage.start()) + ".";
	}

	/** Collapses the reports of each cause, because one outage produces many. */
	void writeReports(List<BreachDescriptor> reports) {
		this.page.element("h2", "Lock-loss reports: " + reports.size());
		for (List<BreachDescriptor> ofCause : group(reports, BreachDescriptor::cause)) {
			this.page.details(summary(ofCause),
					() -> group(ofCause, BreachDescriptor::explanation).forEach(this::writeEqualReports));
		}
	}

	private static String summary(List<BreachDescriptor> reports) {
		List<Instant> times = reports.stream()
			.map(BreachDescriptor::noticedAt)
			.sorted(Comparator.naturalOrder())
			.toList();
		long running = reports.stream().filter(BreachDescriptor::running).count();
		long overlapped = reports.stream().filter((report) -> !report.otherHolders().isEmpty()).count();
		return reports.getFirst().cause() + ": " + locks(reports.size()) + " "
				+ period(times.getFirst(), times.getLast()) + ((running > 0) ? ", " + running + " still running" : "")
				+ ((overlapped > 0) ? ", " + overlapped + " with another holder" : "");
	}

	private void writeEqualReports(List<BreachDescriptor> reports) {
		this.page.element("p", reports.getFirst().explanation());
		this.page.table(reports, List.of("Lock", "Detected at", "Owner", "Other holders", "Minimum overlap"),
				(report) -> List.of(this.link.apply(report.id(), report.store()), report.noticedAt(),
						report.owner() + (report.running() ? ", still running" : ", ended"),
						String.join(", ", report.otherHolders()), report.overlap()));
	}

	private static Collection<List<BreachDescriptor>> group(List<BreachDescriptor> reports,
			Function<BreachDescriptor, Object> by) {
		return reports.stream().collect(Collectors.groupingBy(by, LinkedHashMap::new, Collectors.toList())).values();
	}

	private static String locks(long count) {
		return count + ((count == 1) ? " lock" : " locks");
	}

	private static String period(Instant start, Instant end) {
		return time(start).equals(time(end)) ? "at " + time(start) : "from " + time(start) + " to " + time(end);
	}

	private static Instant time(Instant time) {
		return time.truncatedTo(ChronoUnit.SECONDS);
	}

	/**
	 * The incidents that this instance has noticed.
	 *
	 * @param outages the latest outages, newest first
	 * @param losses the lost locks, or null if there are none
	 */
	record Incidents(List<Outage> outages, @Nullable Losses losses) {

		static final Incidents NONE = new Incidents(List.of(), null);

	}

}
