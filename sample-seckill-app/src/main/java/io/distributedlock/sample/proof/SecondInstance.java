package io.distributedlock.sample.proof;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.sample.SeckillApplication;
import io.distributedlock.sample.servers.EmbeddedServersProperties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.dao.DataAccessException;
import org.springframework.stereotype.Component;

/**
 * Runs a second instance of the sample in a separate JVM, with the same configuration and
 * on a free port. The second instance stops with this one. If this JVM is killed,
 * {@link ParentWatcher} stops it.
 */
@Component
class SecondInstance implements DisposableBean {

	private static final String PROPERTY = "seckill.second-instance";

	private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

	private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

	/** Debuggers and JMX listen on a port, which two JVMs cannot share. */
	private static final Pattern INHERITED_JVM_OPTION = Pattern.compile("-(?!Xrunjdwp|Dcom\\.sun\\.management)[DX].*");

	/** Spring Boot would join the values of a repeated argument with a comma. */
	private static final Pattern REPLACED_ARGUMENT = Pattern
		.compile("--(server\\.(port|address)|seckill\\.second-?[iI]nstance)(=.*)?");

	private static final Logger logger = LoggerFactory.getLogger(SecondInstance.class);

	private final Cluster cluster;

	private final ApplicationArguments arguments;

	private final Path logDirectory;

	private volatile Status status;

	private volatile @Nullable Process process;

	private boolean stopping;

	SecondInstance(Cluster cluster, ApplicationArguments arguments, EmbeddedServersProperties servers,
			@Value("${" + PROPERTY + "}") boolean enabled, @Value("${distributed-lock.store}") String store) {
		this.cluster = cluster;
		this.arguments = arguments;
		this.logDirectory = servers.directoryOf("second-instance");
		this.status = initialStatus(enabled, store);
	}

	private static Status initialStatus(boolean enabled, String store) {
		if (!enabled) {
			return new Status(State.DISABLED, "No further instance is started because " + PROPERTY + " is false.");
		}
		if (store.equals("memory")) {
			return new Status(State.DISABLED,
					"No further instance is started because instances cannot share the memory store.");
		}
		return new Status(State.STARTING, "The second instance is starting.");
	}

	Status status() {
		return this.status;
	}

	@EventListener(ApplicationReadyEvent.class)
	synchronized void start() {
		if (this.stopping) {
			return;
		}
		if (this.status.state() == State.DISABLED) {
			logger.info(this.status.message());
			return;
		}
		Path log = this.logDirectory.resolve("started-by-" + this.cluster.ownPort() + ".log");
		try {
			Files.createDirectories(this.logDirectory);
			// Standard input remains a pipe from this JVM, which ParentWatcher relies on.
			Process started = new ProcessBuilder(command()).redirectErrorStream(true)
				.redirectOutput(log.toFile())
				.start();
			this.process = started;
			logger.info("Starting a second instance as process {}. Its log is {}. To disable it, set {}=false.",
					started.pid(), log, PROPERTY);
			Thread.ofPlatform().daemon().name("second-instance").start(() -> monitor(started, log));
		}
		catch (IOException ex) {
			fail("The second instance could not be started (" + ex + ").");
		}
	}

	private List<String> command() {
		List<String> command = new ArrayList<>();
		command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
		ManagementFactory.getRuntimeMXBean()
			.getInputArguments()
			.stream()
			.filter(INHERITED_JVM_OPTION.asMatchPredicate())
			.forEach(command::add);
		String classPath = System.getProperty("java.class.path");
		boolean executableJar = !classPath.contains(File.pathSeparator);
		command.addAll(executableJar ? List.of("-jar", classPath)
				: List.of("-cp", classPath, SeckillApplication.class.getName()));
		Stream.of(this.arguments.getSourceArgs())
			.filter(REPLACED_ARGUMENT.asMatchPredicate().negate())
			.forEach(command::add);
		command.addAll(List.of("--server.address=127.0.0.1", "--server.port=0", "--" + PROPERTY + "=false",
				"--" + ParentWatcher.PROPERTY + "=true"));
		return command;
	}

	private void monitor(Process process, Path log) {
		try {
			if (awaitRegistration(process)) {
				this.status = new Status(State.RUNNING,
						"The second instance was started as process " + process.pid() + ". Its log is " + log + ".");
				logger.info("The second instance is ready. Open http://127.0.0.1:{}", this.cluster.ownPort());
				fail("The second instance stopped with exit code " + process.waitFor() + ". Its log is " + log + ".");
			}
			else if (process.isAlive()) {
				process.destroyForcibly();
				fail("The second instance did not start within " + START_TIMEOUT.toSeconds() + " s. Its log is " + log
						+ ".");
			}
			else {
				fail("The second instance failed to start (exit code " + process.exitValue() + "). Its log is " + log
						+ ".");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/** Returns false if the process exits or the timeout expires first. */
	private boolean awaitRegistration(Process process) throws InterruptedException {
		long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
		while (!process.waitFor(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && System.nanoTime() - deadline < 0) {
			try {
				if (!this.cluster.isClosing() && this.cluster.contains(process.pid())) {
					return true;
				}
			}
			catch (DataAccessException ex) {
				logger.debug("Could not read the list of instances", ex);
			}
		}
		return false;
	}

	private synchronized void fail(String reason) {
		if (!this.stopping) {
			this.status = new Status(State.FAILED, reason + " Restart the sample to run two instances.");
			logger.warn(this.status.message());
		}
	}

	/**
	 * Signals the second instance early, so that both instances shut down in parallel.
	 */
	@EventListener(ContextClosedEvent.class)
	synchronized void requestStop() {
		this.stopping = true;
		Process started = this.process;
		if (started != null) {
			started.destroy();
		}
	}

	@Override
	public void destroy() throws InterruptedException {
		Process started = this.process;
		if (started != null && !started.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
			logger.warn("The second instance did not stop within {} s. Killing process {}.", STOP_TIMEOUT.toSeconds(),
					started.pid());
			started.destroyForcibly();
		}
	}

	enum State {

		DISABLED, STARTING, RUNNING, FAILED

	}

	/**
	 * The status of the second instance.
	 *
	 * @param state its state
	 * @param message what the page shows while only one instance is running
	 */
	record Status(State state, String message) {
	}

}
