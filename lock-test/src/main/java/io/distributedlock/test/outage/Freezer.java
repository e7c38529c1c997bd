package io.distributedlock.test.outage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Makes processes stand still for a while, as on a machine that is suspended: servers
 * that give no answer, and holders that do not renew. Needs the command {@code sh}.
 */
public final class Freezer {

	private static final Duration PATIENCE = Duration.ofSeconds(10);

	private static final long LOOK_AGAIN = 1_000_000;

	/** Stopped, stopped by a debugger, or ended while its parent cannot notice. */
	private static final String STILL = "TtZX";

	private Freezer() {
	}

	/**
	 * Stops processes. On Linux they really stand still when this returns; a busy machine
	 * takes a while for that, in which they would still answer.
	 * @param processes which ones; those that have ended do not matter
	 */
	public static void freeze(ProcessHandle... processes) {
		signal("-STOP", processes);
		long begun = System.nanoTime();
		for (ProcessHandle process : processes) {
			while (!standsStill(process)) {
				if (System.nanoTime() - begun > PATIENCE.toNanos()) {
					throw new IllegalStateException("Process " + process.pid() + " is still running after SIGSTOP");
				}
				LockSupport.parkNanos(LOOK_AGAIN);
			}
		}
	}

	/**
	 * Lets processes go on.
	 * @param processes which ones
	 */
	public static void thaw(ProcessHandle... processes) {
		signal("-CONT", processes);
	}

	private static void signal(String signal, ProcessHandle... processes) {
		List<String> command = new ArrayList<>(List.of("sh", "-c", "kill \"$@\"", "sh", signal));
		for (ProcessHandle process : processes) {
			command.add(Long.toString(process.pid()));
		}
		try {
			// It complains of processes that have ended.
			new ProcessBuilder(command).redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.DISCARD)
				.start()
				.waitFor();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private static boolean standsStill(ProcessHandle process) {
		try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(process.pid()), "task"))) {
			return threads.allMatch(Freezer::isStill);
		}
		catch (IOException ex) {
			// It has ended, or this is not Linux.
			return true;
		}
	}

	/** The state comes after the name, which is in brackets and may be any text. */
	private static boolean isStill(Path thread) {
		try {
			String stat = Files.readString(thread.resolve("stat"));
			return STILL.indexOf(stat.charAt(stat.lastIndexOf(')') + 2)) >= 0;
		}
		catch (IOException ex) {
			return true;
		}
	}

}
