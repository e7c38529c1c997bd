package io.distributedlock.benchmarks.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Rows of text, as Markdown for the page or as a file for a spreadsheet.
 */
final class Table {

	private final List<List<String>> rows = new ArrayList<>();

	Table(List<String> header) {
		add(header);
	}

	void add(List<String> row) {
		this.rows.add(List.copyOf(row));
	}

	/** Returns values separated by tabs, which no cell has. */
	String toTsv() {
		return this.rows.stream().map((row) -> String.join("\t", row) + "\n").collect(Collectors.joining());
	}

	/** Returns Markdown: the first column to the left, the others to the right. */
	@Override
	public String toString() {
		List<String> lines = new ArrayList<>();
		this.rows.forEach((row) -> lines.add("| " + String.join(" | ", row) + " |"));
		lines.add(1, "| --- |" + " ---: |".repeat(this.rows.get(0).size() - 1));
		return String.join("\n", lines) + "\n";
	}

}
