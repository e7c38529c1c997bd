package io.distributedlock.benchmarks.report;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Where and how a run took place.
 *
 * @param date the day of the run
 * @param commit the measured commit, with {@code -dirty} if the working tree differed
 * @param release the commit of the release in the run, if any
 * @param machine the processors, the operating system and the JVM
 * @param libraries the versions of the peers and the clients
 * @param turnMillis the length of a turn
 * @param warmUpSeconds the longest warm-up of a new JVM
 * @param roundTripMillis the requested round trip, or zero for no proxy
 * @param measuredRoundTripMicros the median round trip of one byte before the run
 */
public record Environment(String date, String commit, @Nullable String release, String machine, List<String> libraries,
		long turnMillis, long warmUpSeconds, long roundTripMillis, double measuredRoundTripMicros) {

	private static final Pattern LIBRARY = Pattern.compile("(redisson|spring-integration|shedlock|lock4j|jetcd|lettuce"
			+ "|jedis|curator|spring-boot)(?:-core|-recipes)?-(\\d[\\d.]*\\d)(?:\\.RELEASE)?\\.jar");

	/**
	 * Describes a run on this machine.
	 */
	public static Environment of(Path checkout, @Nullable Path release, Duration turn, Duration warmUp,
			Duration roundTrip, double measuredRoundTripMicros) throws IOException {
		String machine = "%d x %s, %s %s %s, Java %s".formatted(Runtime.getRuntime().availableProcessors(), processor(),
				System.getProperty("os.name"), System.getProperty("os.version"), System.getProperty("os.arch"),
				Runtime.version());
		List<String> libraries = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.map((entry) -> LIBRARY.matcher(new File(entry).getName()))
			.filter(Matcher::matches)
			.map((jar) -> jar.group(1) + " " + jar.group(2))
			.sorted()
			.toList();
		return new Environment(LocalDate.now().toString(), commit(checkout), (release != null) ? commit(release) : null,
				machine, libraries, turn.toMillis(), warmUp.toSeconds(), roundTrip.toMillis(), measuredRoundTripMicros);
	}

	String network() {
		return (this.roundTripMillis > 0) ? this.roundTripMillis + " ms round trip" : "loopback";
	}

	String measuredNetwork() {
		return network() + " (measured: " + Report.number(this.measuredRoundTripMicros) + " µs)";
	}

	private static String commit(Path checkout) {
		try {
			// Unlike "git describe --dirty", the status includes untracked files.
			return git(checkout, "rev-parse", "--short=12", "HEAD")
					+ (git(checkout, "status", "--porcelain").isEmpty() ? "" : "-dirty");
		}
		catch (IOException ex) {
			return "unknown";
		}
	}

	private static String git(Path checkout, String... arguments) throws IOException {
		List<String> command = new ArrayList<>(List.of("git", "-C", checkout.toString()));
		command.addAll(List.of(arguments));
		Process git = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
		String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
		if (git.onExit().join().exitValue() != 0) {
			throw new IOException(String.join(" ", command) + " failed");
		}
		return output;
	}

	private static String processor() throws IOException {
		Path info = Path.of("/proc/cpuinfo");
		Matcher name = Pattern.compile("model name\\s*: (.*)")
			.matcher(Files.isReadable(info) ? Files.readString(info) : "");
		return name.find() ? name.group(1) : "unknown processor";
	}

}
