package io.distributedlock.boot.autoconfigure.resources;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Counts the resources of the current JVM on Linux.
 */
final class JvmResources {

	/** Bounded threads that the JDK and the clients start on demand for the whole JVM. */
	private static final Pattern SHARED_THREAD = Pattern
		.compile("(CompletableFuture|Failsafe)DelayScheduler|ForkJoinPool.commonPool.*|globalEventExecutor.*");

	/** The timers of the JDK and Netty, and the entries of the engine's timer wheel. */
	private static final Pattern TIMER = Pattern
		.compile(".*(ScheduledFutureTask|HashedWheelTimeout|engine[.]gate[.]\\w*Grant)");

	private JvmResources() {
	}

	static void countDescriptors(Usage usage) throws IOException {
		try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
			for (Path descriptor : descriptors.toList()) {
				String target = target(descriptor);
				// The class loader and SecureRandom open their files on demand, and keep
				// them.
				if (!target.isEmpty() && !target.endsWith(".jar") && !target.endsWith("random")) {
					usage.add(Resource.FILE_DESCRIPTORS, withoutNumbers(target), 1);
				}
			}
		}
	}

	private static String target(Path descriptor) throws IOException {
		try {
			return Files.readSymbolicLink(descriptor).toString();
		}
		catch (NoSuchFileException ex) {
			return "";
		}
	}

	static void countThreads(Usage usage) {
		for (Thread thread : Thread.getAllStackTraces().keySet()) {
			if (!SHARED_THREAD.matcher(thread.getName()).matches()) {
				usage.add(Resource.THREADS, withoutNumbers(thread.getName()), 1);
			}
		}
	}

	/**
	 * Collects the garbage and counts the live objects. Collectors fill gaps with int
	 * arrays or filler objects, which are therefore left out.
	 */
	static void countHeapAndTimers(Usage usage) throws JMException {
		String histogram = (String) ManagementFactory.getPlatformMBeanServer()
			.invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcClassHistogram",
					new Object[] { null }, new String[] { String[].class.getName() });
		usage.add(Resource.TIMERS, "none", 0);
		histogram.lines()
			.map((line) -> line.trim().split(" +"))
			.filter((columns) -> columns[0].endsWith(":") && !columns[3].equals("[I") && !columns[3].contains("Filler"))
			.forEach((columns) -> {
				usage.add(Resource.HEAP_BYTES, columns[3], Long.parseLong(columns[2]));
				if (TIMER.matcher(columns[3]).matches()) {
					usage.add(Resource.TIMERS, columns[3], Long.parseLong(columns[1]));
				}
			});
	}

	private static String withoutNumbers(String name) {
		return name.replaceAll("\\d+", "N");
	}

}
