package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import io.distributedlock.boot.autoconfigure.properties.Times;

import org.springframework.web.util.HtmlUtils;

/**
 * Writes the markup of the incident page, which has no script and loads nothing. This
 * class escapes every value that it receives. On a narrow screen, each table row becomes
 * a block of labeled values.
 */
final class HtmlPage {

	private static final String HEAD = """
			<!DOCTYPE html>
			<html lang="en">
			<meta charset="utf-8">
			<meta name="viewport" content="width=device-width, initial-scale=1">
			<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; form-action 'self'">
			<title>Locks</title>
			<style>
			:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif; }
			body { margin: 1.5rem; overflow-wrap: anywhere; }
			h1 { font-size: 1.5rem; }
			h2 { font-size: 1.1rem; margin: 1.6rem 0 .3rem; }
			form { display: flex; flex-wrap: wrap; align-items: end; gap: .4rem .5rem; max-width: 44rem; }
			label { display: grid; flex: 1 1 9rem; gap: .2rem; }
			label + label { flex: 2 1 14rem; }
			input, textarea, button { box-sizing: border-box; padding: .5rem .7rem; font: inherit; font-size: 16px; }
			input, textarea { width: 100%; margin: 0; border: 1px solid #888; }
			textarea { field-sizing: content; resize: vertical; }
			summary { padding: .3rem 0; cursor: pointer; }
			.alerts { margin: 1rem 0; padding: .1rem .7rem; border-left: .3rem solid #d33; background: #d332; }
			.alerts p { margin: .4rem 0; font-weight: 600; }
			table { border-collapse: collapse; }
			th, td { border-bottom: 1px solid #8885; padding: .3rem 1.2rem .3rem 0; text-align: left; vertical-align: top; }
			th { overflow-wrap: normal; }
			td { min-width: 5rem; max-width: 34rem; white-space: pre-wrap; }
			td:first-child { min-width: 16rem; }
			@media (max-width: 64rem) {
				body { margin: 1rem; }
				thead { display: none; }
				table, tbody, tr { display: block; }
				tr { margin: .5rem 0; padding: .4rem .7rem; border: 1px solid #8885; border-radius: .5rem; }
				td, td:first-child { display: grid; grid-template-columns: 6rem minmax(0, 1fr); gap: .4rem; }
				td, td:first-child { min-width: 0; max-width: none; padding: .15rem 0; border: 0; }
				td::before { content: attr(data-label); font-size: .8rem; line-height: 1.75; opacity: .7; }
				td:empty { display: none; }
			}
			</style>
			""";

	private final StringBuilder html = new StringBuilder(HEAD);

	void element(String tag, String text) {
		this.html.append("<" + tag + ">" + escape(text) + "</" + tag + ">\n");
	}

	void alerts(List<String> texts) {
		if (!texts.isEmpty()) {
			this.html.append("<div class=\"alerts\" role=\"alert\">\n");
			texts.forEach((text) -> element("p", text));
			this.html.append("</div>\n");
		}
	}

	/** Adds a collapsed section with the elements that {@code content} adds. */
	void details(String summary, Runnable content) {
		this.html.append("<details>\n");
		element("summary", summary);
		content.run();
		this.html.append("</details>\n");
	}

	/** Adds a form that reloads the page with a {@link LookupRequest}. */
	void lookupForm(String name, String key) {
		this.html.append("""
				<form role="search" autocapitalize="none" autocorrect="off" spellcheck="false">
				<label>Lock name <input name="name" value="%s" required></label>
				<label>Key, one part per line <textarea name="key" rows="2">%s</textarea></label>
				<button>Look up</button>
				</form>
				""".formatted(escape(name), escape(key)));
	}

	<T> void table(List<T> rows, List<String> headings, Function<T, List<?>> cells) {
		if (rows.isEmpty()) {
			return;
		}
		this.html.append("<table>\n<thead><tr>");
		headings.forEach((heading) -> element("th", heading));
		this.html.append("</tr></thead>\n<tbody>\n");
		rows.forEach((row) -> row(headings, cells.apply(row)));
		this.html.append("</tbody>\n</table>\n");
	}

	private void row(List<String> headings, List<?> cells) {
		this.html.append("<tr>");
		for (int i = 0; i < cells.size(); i++) {
			this.html.append("<td data-label=\"" + escape(headings.get(i)) + "\">" + markup(cells.get(i)) + "</td>");
		}
		this.html.append("</tr>\n");
	}

	private static String markup(Object cell) {
		if (cell instanceof Link link) {
			return "<span><a href=\"?" + escape(link.query()) + "\">" + escape(link.text()) + "</a>"
					+ escape(link.note()) + "</span>";
		}
		return escape((cell instanceof Duration time) ? Times.text(time) : cell.toString());
	}

	private static String escape(String text) {
		return HtmlUtils.htmlEscape(text, "UTF-8");
	}

	String finish() {
		return this.html + "</html>";
	}

	/**
	 * A table cell that links to this page.
	 *
	 * @param text the text of the link
	 * @param query the URL-encoded query
	 * @param note the text that follows the link
	 */
	record Link(String text, String query, String note) {
	}

}
