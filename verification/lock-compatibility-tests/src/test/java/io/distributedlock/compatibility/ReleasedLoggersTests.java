package io.distributedlock.compatibility;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Levels, filters and alerts name loggers. So a logger keeps its name, wherever its class
 * goes.
 */
class ReleasedLoggersTests {

	private static final Pattern OF_CLASS = Pattern.compile("getLogger\\((\\w+)\\.class\\)");

	private static final Pattern BY_NAME = Pattern.compile("\"(io\\.distributedlock\\.[\\w.]+)\"");

	private static final Pattern PACKAGE = Pattern.compile("(?m)^package ([\\w.]+);");

	@ParameterizedTest
	@MethodSource("io.distributedlock.compatibility.Release#allModules")
	void everyLoggerHasTheNameThatItHad(Release release, String module) {
		Release.Classes classes = release.modules().get(module);
		assertThat(loggers(classes.sourcesNow())).containsAll(loggers(classes.sourcesBefore()));
	}

	private static Set<String> loggers(List<String> sources) {
		Set<String> names = new TreeSet<>();
		for (String source : sources) {
			OF_CLASS.matcher(source).results().forEach((found) -> names.add(nameOf(found.group(1), source)));
			if (source.contains("ogger")) {
				BY_NAME.matcher(source).results().forEach((found) -> names.add(found.group(1)));
			}
		}
		return names;
	}

	private static String nameOf(String type, String source) {
		Matcher imported = Pattern.compile("import ([\\w.]+\\." + type + ");").matcher(source);
		if (imported.find()) {
			return imported.group(1);
		}
		Matcher own = PACKAGE.matcher(source);
		assertThat(own.find()).isTrue();
		return own.group(1) + "." + type;
	}

}
