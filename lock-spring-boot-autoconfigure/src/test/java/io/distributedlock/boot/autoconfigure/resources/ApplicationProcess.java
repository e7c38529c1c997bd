package io.distributedlock.boot.autoconfigure.resources;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import io.distributedlock.boot.autoconfigure.resources.MeasuredApplication.Command;
import io.distributedlock.testsupport.ChildJvm;
import org.awaitility.Awaitility;

import org.springframework.util.Assert;

/**
 * Controls the JVM of a {@link MeasuredApplication}.
 */
final class ApplicationProcess implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofSeconds(90);

	/** The timeouts are short because they elapse in most repetitions. */
	private static final List<String> PROPERTIES = List.of("spring.main.banner-mode=off", "logging.level.root=warn",
			"distributed-lock.command-timeout=250ms", "distributed-lock.ttl=3s",
			"distributed-lock.shutdown.timeout=200ms");

	/** Keeps the JVM's messages out of the replies, and clears soft references. */
	private static final List<String> OPTIONS = List.of("-Xlog:disable", "-XX:+DisplayVMOutputToStderr",
			"-XX:SoftRefLRUPolicyMSPerMB=0");

	private final Path log;

	private final Process process;

	private final PrintStream commands;

	private final BufferedReader replies;

	ApplicationProcess(Setup setup, List<String> serverProperties) throws IOException {
		this.log = Files.createDirectories(Path.of("target", "resource-leaks")).resolve(setup + ".log");
		ProcessBuilder builder = ChildJvm.of(setup.client().classPath(), MeasuredApplication.class);
		for (List<String> properties : List.of(PROPERTIES, setup.client().properties(), serverProperties)) {
			builder.command().addAll(1, properties.stream().map("-D"::concat).toList());
		}
		builder.command().addAll(1, OPTIONS);
		this.process = builder.redirectError(this.log.toFile()).start();
		this.commands = new PrintStream(this.process.getOutputStream(), true, StandardCharsets.UTF_8);
		this.replies = this.process.inputReader();
	}

	boolean attempt(Command command) {
		return Boolean.parseBoolean(send(command));
	}

	void repeatUntilSuccessful(Command command) {
		Awaitility.await(command + " (see " + this.log + ")")
			.atMost(TIMEOUT)
			.pollInSameThread()
			.dontCatchUncaughtExceptions()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(50))
			.until(() -> attempt(command));
	}

	Usage count(boolean withHeap) {
		return Usage.parse(send(withHeap ? Command.COUNT_WITH_HEAP : Command.COUNT));
	}

	private String send(Command command) {
		CompletableFuture<Boolean> replied = new CompletableFuture<>();
		replied.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
			.exceptionally((timeout) -> this.process.toHandle().destroyForcibly());
		try {
			this.commands.println(command);
			String reply = this.replies.readLine();
			Assert.state(reply != null, () -> "The application did not reply to " + command + ". See " + this.log);
			return reply;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		finally {
			replied.complete(true);
		}
	}

	@Override
	public void close() {
		this.process.destroyForcibly().onExit().join();
	}

}
