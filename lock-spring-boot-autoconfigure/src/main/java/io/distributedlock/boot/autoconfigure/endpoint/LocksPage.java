package io.distributedlock.boot.autoconfigure.endpoint;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.endpoint.AdviceDescriptor.FindingDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.HtmlPage.Link;
import io.distributedlock.boot.autoconfigure.endpoint.IncidentSection.Incidents;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.BreachDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HeldLockDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HolderDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HotLockDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.RejectionDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.SettingsDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.WaitedLockDescriptor;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * The content of the incident page.
 */
final class LocksPage {

	private final HtmlPage page = new HtmlPage();

	private final LocksDescriptor locks;

	private final AdviceDescriptor advice;

	private final Incidents incidents;

	LocksPage(LocksDescriptor locks, AdviceDescriptor advice, Incidents incidents) {
		this.locks = locks;
		this.advice = advice;
		this.incidents = incidents;
	}

	/**
	 * Returns the markup.
	 * @param search finds the lock of the lookup
	 */
	String render(LookupRequest lookup, Supplier<LockDescriptor> search) {
		IncidentSection incidents = new IncidentSection(this.page, this::lock);
		this.page.element("h1", "Locks of " + this.locks.instance());
		this.page.element("p", "State of this instance at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + ".");
		incidents.writeAlerts(this.locks.error(), this.incidents);
		this.page.lookupForm(lookup.name(), lookup.key());
		if (!lookup.equals(LookupRequest.NONE)) {
			new LookupSection(this.page).write(search);
		}
		incidents.writeReports(this.locks.breaches());
		waiting(this.locks);
		table("Findings", this.advice.findings(), this.advice.findings().size(),
				List.of("Rule", "Subject", "Observation", "Consequence", "Remedy"),
				(finding) -> List.of(finding.rule() + "\n" + finding.severity(), subject(finding), finding.seen(),
						finding.consequence(), remedy(finding.remedy(), finding.subject())));
		this.advice.unchecked().forEach((what) -> this.page.element("p", "Not checked: " + what));
		activity(this.locks);
		return this.page.finish();
	}

	/** A subject is an id, a lock name or a server, and only an id is encoded. */
	private Object subject(FindingDescriptor finding) {
		String subject = finding.subject();
		if (finding.remedy().contains("?id=<subject>") || shownIds().anyMatch(subject::equals)) {
			return lock(subject, null);
		}
		boolean isName = this.locks.statistics().stream().anyMatch((name) -> name.name().equals(subject));
		return isName ? Printable.of(subject) : Printable.ofId(subject);
	}

	private Stream<String> shownIds() {
		return Stream
			.of(this.locks.held().stream().map(HeldLockDescriptor::id),
					this.locks.waiting().stream().map(WaitedLockDescriptor::id),
					this.locks.hotKeys().stream().map(HotLockDescriptor::id),
					this.locks.rejections().stream().map(RejectionDescriptor::id),
					this.locks.breaches().stream().map(BreachDescriptor::id))
			.flatMap(Function.identity());
	}

	/** Links an id to its lookup, unless it is masked and cannot identify a lock. */
	private Object lock(String id, @Nullable String store) {
		String query = "id=" + URLEncoder.encode(id, StandardCharsets.UTF_8);
		String note = "";
		if (store != null && this.locks.stores().size() > 1) {
			query += "&store=" + URLEncoder.encode(store, StandardCharsets.UTF_8);
			note = "\nin store " + store;
		}
		return id.contains("*") ? Printable.ofId(id) + note : new Link(Printable.ofId(id), query, note);
	}

	/** The page shows a subject decoded, but a URL requires the URL-encoded id. */
	private static String remedy(String remedy, String subject) {
		return remedy.replace("?id=<subject>", "?id=" + Printable.of(subject).replace("%", "%25"));
	}

	private void waiting(LocksDescriptor locks) {
		table("Waiting", locks.waiting(), locks.waitingCount(), List.of("Lock", "Waiters", "Longest wait", "Holders"),
				(lock) -> List.of(lock(lock.id(), lock.store()), lock.waiters(), lock.longestWait(),
						(lock.holders() != null)
								? lock.holders().stream().map(LocksPage::holder).collect(Collectors.joining("\n"))
								: "unknown"));
	}

	private void activity(LocksDescriptor locks) {
		table("Held", locks.held(), locks.heldCount(), List.of("Lock", "Owner", "Held for", "Token", "Waiters"),
				(lock) -> List.of(lock(lock.id(), lock.store()), lock.owner(), lock.held(), token(lock),
						lock.waiters()));
		table("Latest rejections", locks.rejections(), locks.rejections().size(),
				List.of("Lock", "Rejected at", "Reason", "Holder"),
				(call) -> List.of(lock(call.id(), call.store()), call.rejectedAt(), call.reason(),
						Objects.requireNonNullElse(call.holder(),
								call.earlierCallCompleted() ? "none (kept after an earlier call)" : "unknown")));
		table("Scheduled jobs", locks.jobs(), locks.jobs().size(),
				List.of("Method", "Bean", "Latest trigger", "Outcome", "Latest run on this instance"),
				(job) -> List.of(job.method(), job.bean(), Objects.toString(job.latestTrigger(), "none"),
						Objects.toString(job.outcome(), "none"), Objects.toString(job.latestRun(), "none")));
		table("Hot keys", locks.hotKeys(), locks.hotKeys().size(),
				List.of("Lock", "Share of wait time", "Recent waits", "Longest wait"),
				(lock) -> List.of(lock(lock.id(), lock.store()), Math.round(lock.share() * 100) + " %",
						(lock.waits() > 0) ? lock.waits() : "fewer than 1", lock.longestWait()));
		if (!locks.hotKeys().isEmpty()) {
			this.page.element("p", "The count of recent waits halves every minute.");
		}
		table("Lock names", locks.statistics(), locks.statisticsCount(),
				List.of("Name", "Acquired", "Rejected", "Failed", "Lost", "Mean wait", "Mean hold", "Settings"),
				(name) -> List.of(Printable.of(name.name()), name.acquired(), name.refused(), name.failed(),
						name.lost(), name.averageWait(), name.averageHold(), settings(name.settings())));
	}

	static String token(HeldLockDescriptor lease) {
		return lease.degraded() ? "none (local to this instance)" : lease.token();
	}

	private static String holder(HolderDescriptor holder) {
		return holder.state() + ((holder.instance() != null) ? " " + holder.instance() : "")
				+ ((holder.owner() != null) ? " (" + holder.owner() + ")" : "")
				+ ((holder.since() != null) ? " since " + holder.since() : "")
				+ ((holder.renewedAgo() != null) ? ", renewed " + Times.text(holder.renewedAgo()) + " ago" : "")
				+ (Boolean.TRUE.equals(holder.overdue()) ? ", renewal OVERDUE (the instance is probably down)" : "")
				+ ", " + Times.text(holder.remaining()) + " left"
				+ ((holder.token() != null) ? ", token " + holder.token() : "");
	}

	private static String settings(@Nullable SettingsDescriptor settings) {
		return (settings != null) ? "ttl " + Times.text(settings.ttl()) + ", wait time "
				+ Times.text(settings.waitTime()) + ", min-hold " + Times.text(settings.minHold()) : "";
	}

	private <T> void table(String title, List<T> rows, int total, List<String> headings, Function<T, List<?>> cells) {
		this.page.element("h2", title + ": " + ((total > rows.size()) ? rows.size() + " of " + total : total));
		this.page.table(rows, headings, cells);
	}

}
