package io.distributedlock.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The deliberate breaks, each of which needs an entry in the changelog.
 *
 * @param list the content of {@code accepted-breaks.txt}
 * @param changelog the content of {@code CHANGELOG.md}
 */
record AcceptedBreaks(String list, String changelog) {

	/**
	 * Returns a message for each break that is not accepted, and for each invalid line of
	 * the list.
	 */
	List<String> problems(List<String> breaks) {
		List<String> problems = new ArrayList<>(breaks);
		String entries = section("### Breaking", section("## Unreleased", this.changelog));
		for (String line : this.list.lines().filter((each) -> !each.isBlank() && !each.startsWith("#")).toList()) {
			String[] cells = line.strip().split("\\s*\\|\\s*", 2);
			if (!problems.remove(cells[0])) {
				problems.add("Remove this line, which matches no break: " + line);
			}
			else if (cells.length < 2 || cells[1].isEmpty() || !entries.contains("\n- " + cells[1])) {
				problems.add("No entry under Unreleased, Breaking in CHANGELOG.md begins as this line states: " + line);
			}
		}
		return problems;
	}

	private static String section(String heading, String markdown) {
		Matcher section = Pattern.compile("(?ms)^" + heading + "$(.*?)(^#{1," + heading.indexOf(' ') + "} |\\z)")
			.matcher(markdown);
		return section.find() ? section.group(1) : "";
	}

}
