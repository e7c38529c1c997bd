package io.distributedlock.benchmarks.driver;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.Load;
import io.distributedlock.benchmarks.worker.Tally;
import io.distributedlock.benchmarks.worker.Turn;
import io.distributedlock.benchmarks.worker.Worker;

/**
 * The JVMs of one contender.
 */
final class Team {

	/**
	 * Lower compiler thresholds shorten the warm-up. With the default task timeout, the
	 * JVM would discard its pending compilations between turns, and compile during turns
	 * instead. On two processors, the common pool would start a thread for each task.
	 * That would slow down Lock4j, which acquires its locks in that pool. HikariCP would
	 * test each connection after the pause between two turns.
	 */
	private static final List<String> JVM_OPTIONS = List.of("-Xms384m", "-Xmx384m", "-XX:+AlwaysPreTouch",
			"-XX:CompileThresholdScaling=0.3", "-XX:TieredCompileTaskTimeout=600000",
			"-Djava.util.concurrent.ForkJoinPool.common.parallelism=8",
			"-Dcom.zaxxer.hikari.aliveBypassWindowMs=600000");

	/** The time that all threads of all JVMs get to prepare for a common start. */
	private static final Duration PREPARATION = Duration.ofMillis(8);

	private final List<Process> jvms = new CopyOnWriteArrayList<>();

	private final List<String> command = new ArrayList<>();

	private final Contender contender;

	private final Options options;

	private final Path log;

	private int ready;

	Team(Contender contender, Group group, int port, String prefix, ClassPath classPath, Options options)
			throws IOException {
		this(contender, group, port, prefix, classPath, options, Worker.class, newSharedFile());
	}

	Team(Contender contender, Group group, int port, String prefix, ClassPath classPath, Options options, Class<?> main,
			Path sharedFile) throws IOException {
		this.contender = contender;
		this.options = options;
		Path logs = Files.createDirectories(options.out().resolveSibling("logs"));
		this.log = Files.writeString(logs.resolve(group.id() + "-" + contender.id() + ".log"), "");
		this.command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
		this.command.addAll(JVM_OPTIONS);
		this.command.addAll(options.jvmOptions());
		List<String> entries = classPath.of(contender.library()).stream().map(Path::toString).toList();
		this.command.addAll(List.of("-cp", String.join(File.pathSeparator, entries), main.getName(), group.name(),
				contender.library().name(), contender.client().name(), Integer.toString(port), prefix,
				sharedFile.toString()));
	}

	static Path newSharedFile() throws IOException {
		Path file = Files.createTempFile("lock-benchmarks", ".shared");
		file.toFile().deleteOnExit();
		return file;
	}

	/**
	 * Starts JVMs until there are as many as requested, without waiting for them.
	 */
	void launch(int count) throws IOException {
		while (this.jvms.size() < count) {
			List<String> arguments = new ArrayList<>(this.command);
			arguments.add(Integer.toString(this.jvms.size()));
			this.jvms
				.add(new ProcessBuilder(arguments).redirectError(ProcessBuilder.Redirect.appendTo(this.log.toFile()))
					.start());
		}
	}

	/**
	 * Waits until the JVMs that were launched last have connected, and returns them.
	 */
	List<Process> awaitLaunched() throws IOException {
		List<Process> launched = List.copyOf(this.jvms).subList(this.ready, this.jvms.size());
		for (Process jvm : launched) {
			String origin = reply(jvm);
			Path release = this.options.release();
			if (this.contender.library() == Library.RELEASE && (release == null || !origin.startsWith("file:")
					|| !Path.of(URI.create(origin)).startsWith(release.toRealPath()))) {
				throw new IllegalStateException(this.contender.id() + " loads the library from " + origin);
			}
		}
		this.ready = this.jvms.size();
		return launched;
	}

	List<Process> jvms(int count) {
		return List.copyOf(this.jvms).subList(0, count);
	}

	Tally turn(List<Process> jvms, Load load) throws IOException {
		long start = System.nanoTime() + PREPARATION.toNanos();
		String line = new Turn(load, start, start + this.options.turn().toNanos()).toLine();
		for (Process jvm : jvms) {
			send(jvm, line);
		}
		List<String> replies = new ArrayList<>();
		for (Process jvm : jvms) {
			replies.add(reply(jvm));
		}
		Tally total = new Tally();
		replies.forEach((reply) -> total.add(Tally.parse(reply)));
		return total;
	}

	static void send(Process jvm, String line) throws IOException {
		BufferedWriter writer = jvm.outputWriter();
		writer.write(line + "\n");
		writer.flush();
	}

	String reply(Process jvm) throws IOException {
		BufferedReader reader = jvm.inputReader();
		for (String line = reader.readLine(); line != null; line = reader.readLine()) {
			if (line.startsWith(Worker.REPLY)) {
				return line.substring(Worker.REPLY.length());
			}
			System.out.println(this.contender.id() + ": " + line);
		}
		throw new IOException("A JVM of " + this.contender.id() + " has exited. Its log is " + this.log + ":\n"
				+ Files.readString(this.log));
	}

	/**
	 * Stops the JVMs. They may run their shutdown hooks first, so that a profiler can
	 * write its output.
	 */
	void stop() {
		this.jvms.forEach(Process::destroy);
		for (Process jvm : this.jvms) {
			jvm.onExit().completeOnTimeout(jvm, 10, TimeUnit.SECONDS).join().destroyForcibly();
		}
	}

}
