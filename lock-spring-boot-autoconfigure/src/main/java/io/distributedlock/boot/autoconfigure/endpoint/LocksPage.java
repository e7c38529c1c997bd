package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HolderDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.SettingsDescriptor;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.web.util.HtmlUtils;

/**
 * The answers of the endpoint as one page. It has no script and loads nothing; every
 * value goes through {@link #element}.
 */
final class LocksPage {

	private static final String HEAD = """
			<!DOCTYPE html>
			<html lang="en">
			<meta charset="utf-8">
			<meta name="viewport" content="width=device-width, initial-scale=1">
			<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
			<title>Locks</title>
			<style>
			:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif; }
			body { margin: 1.5rem; }
			h2 { font-size: 1.1rem; margin: 1.6rem 0 .3rem; }
			table { border-collapse: collapse; }
			th, td { border-bottom: 1px solid #8885; padding: .3rem 1.2rem .3rem 0; text-align: left; vertical-align: top; }
			td { max-width: 34rem; overflow-wrap: break-word; white-space: pre-line; }
			</style>
			""";

	private final StringBuilder html = new StringBuilder(HEAD);

	private LocksPage() {
	}

	static String of(LocksDescriptor locks, AdviceDescriptor advice) {
		LocksPage page = new LocksPage();
		page.element("h1", "Locks of " + locks.instance());
		page.element("p", "State of this instance at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + ".");
		page.table("Findings", advice.findings(), advice.findings().size(),
				List.of("Rule", "Subject", "Observation", "Consequence", "Remedy"),
				(finding) -> List.of(finding.rule() + "\n" + finding.severity(), subject(finding.subject(), locks),
						finding.seen(), finding.consequence(), remedy(finding.remedy(), finding.subject())));
		advice.unchecked().forEach((what) -> page.element("p", "Not checked: " + what));
		page.locks(locks);
		return page.html.append("</html>").toString();
	}

	/** The subject of a finding is an id or a name, and only an id is encoded. */
	private static String subject(String subject, LocksDescriptor locks) {
		boolean isName = locks.statistics().stream().anyMatch((name) -> name.name().equals(subject));
		return isName ? Printable.of(subject) : Printable.ofId(subject);
	}

	/** The page shows a subject decoded, but a URL requires the encoded id. */
	private static String remedy(String remedy, String subject) {
		return remedy.replace("?id=<subject>", "?id=" + Printable.of(subject));
	}

	private void locks(LocksDescriptor locks) {
		table("Lock-loss reports", locks.breaches(), locks.breaches().size(),
				List.of("Lock", "Detected at", "Owner", "Cause", "Other holders", "Minimum overlap"),
				(breach) -> List.of(Printable.ofId(breach.id()), breach.noticedAt(),
						breach.owner() + (breach.running() ? ", still running" : ""),
						breach.cause() + ": " + breach.explanation(), String.join(", ", breach.otherHolders()),
						breach.overlap()));
		table("Waiting", locks.waiting(), locks.waitingCount(), List.of("Lock", "Waiters", "Longest wait", "Holders"),
				(lock) -> List.of(Printable.ofId(lock.id()), lock.waiters(), lock.longestWait(),
						(lock.holders() != null)
								? lock.holders().stream().map(LocksPage::holder).collect(Collectors.joining("\n"))
								: "unknown"));
		table("Held", locks.held(), locks.heldCount(), List.of("Lock", "Owner", "Held for", "Token", "Waiters"),
				(lock) -> List.of(Printable.ofId(lock.id()), lock.owner(), lock.held(),
						lock.degraded() ? "none (local to this instance)" : lock.token(), lock.waiters()));
		table("Latest rejections", locks.rejections(), locks.rejections().size(),
				List.of("Lock", "Rejected at", "Reason", "Holder"),
				(call) -> List.of(
						Printable.ofId(call.id()) + ((locks.stores().size() > 1) ? "\nin store " + call.store() : ""),
						call.rejectedAt(), call.reason(), Objects.requireNonNullElse(call.holder(),
								call.earlierCallCompleted() ? "none (kept after an earlier call)" : "unknown")));
		table("Cron jobs", locks.jobs(), locks.jobs().size(),
				List.of("Method", "Bean", "Latest trigger", "Latest run on this instance"),
				(job) -> List.of(job.method(), job.bean(), Objects.toString(job.latestTrigger(), "none"),
						Objects.toString(job.latestRun(), "none")));
		table("Hot keys", locks.hotKeys(), locks.hotKeys().size(),
				List.of("Lock", "Share of wait time", "Waits", "Longest wait"),
				(lock) -> List.of(Printable.ofId(lock.id()), Math.round(lock.share() * 100) + " %", lock.waits(),
						lock.longestWait()));
		table("Lock names", locks.statistics(), locks.statisticsCount(),
				List.of("Name", "Acquired", "Rejected", "Failed", "Lost", "Mean wait", "Mean hold", "Settings"),
				(name) -> List.of(Printable.of(name.name()), name.acquired(), name.refused(), name.failed(),
						name.lost(), name.averageWait(), name.averageHold(), settings(name.settings())));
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
		element("h2", title + ": " + ((total > rows.size()) ? rows.size() + " of " + total : total));
		if (!rows.isEmpty()) {
			this.html.append("<table>\n");
			row("th", headings);
			rows.forEach((row) -> row("td", cells.apply(row)));
			this.html.append("</table>\n");
		}
	}

	private void row(String tag, List<?> cells) {
		this.html.append("<tr>");
		cells.forEach((cell) -> element(tag, (cell instanceof Duration time) ? Times.text(time) : cell.toString()));
		this.html.append("</tr>\n");
	}

	private void element(String tag, String text) {
		this.html.append("<" + tag + ">" + HtmlUtils.htmlEscape(text, "UTF-8") + "</" + tag + ">");
	}

}
