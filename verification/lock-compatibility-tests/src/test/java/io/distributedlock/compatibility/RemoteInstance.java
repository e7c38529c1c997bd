package io.distributedlock.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.testsupport.ChildJvm;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance of either version in a separate JVM, which executes one command at a time
 * on Redis.
 */
final class RemoteInstance implements AutoCloseable {

	/** The reply to an acquisition of a lock that is not free. */
	static final String TAKEN = "taken";

	/** The reply during an outage. */
	static final String UNAVAILABLE = "unavailable";

	private static final Duration HOUR = Duration.ofHours(1);

	private final Process process;

	private RemoteInstance(String classPath, int port) throws IOException {
		this.process = ChildJvm.of(classPath, RemoteInstance.class, String.valueOf(port))
			.redirectError(ProcessBuilder.Redirect.INHERIT)
			.start();
	}

	static RemoteInstance ofRelease(int port) throws IOException {
		return new RemoteInstance(Release.get().classPathBefore(), port);
	}

	static RemoteInstance ofThisVersion(int port) throws IOException {
		return new RemoteInstance(System.getProperty("java.class.path"), port);
	}

	/**
	 * Executes a command.
	 * @param words the command, the name of a lock, and for some commands a token
	 * @return the reply
	 */
	String call(String... words) {
		try {
			this.process.outputWriter().write(String.join(" ", words) + "\n");
			this.process.outputWriter().flush();
			String reply = this.process.inputReader().readLine();
			assertThat(reply).as("reply of an instance that has ended").isNotNull();
			return reply;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	public void close() {
		this.process.destroyForcibly().onExit().join();
	}

	public static void main(String[] args) throws IOException {
		try (LockEngine engine = LockEngine.builder()
			.store(Store.REDIS.connect(args[0]))
			.commandTimeout(Duration.ofSeconds(10))
			.build()) {
			BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
			input.lines().forEach((line) -> System.out.println(execute(engine, line.split(" "))));
		}
		catch (RuntimeException ex) {
			Thread.currentThread().getThreadGroup().uncaughtException(Thread.currentThread(), ex);
		}
		// The threads of the Redis client would keep the JVM alive.
		System.exit(0);
	}

	private static Object execute(LockEngine engine, String[] words) {
		LockRequest request = LockRequest.of(words[1]).withTtl(HOUR).withWaitTime(Duration.ZERO);
		try {
			return switch (words[0]) {
				case "detach" -> engine.detachedLocks().acquire(request).token();
				case "renew" -> engine.detachedLocks().renew(request, words[2]).isPresent();
				case "release" -> engine.detachedLocks().release(request, words[2]);
				case "hold" -> engine.acquire(request).isHeld();
				case "keep" -> engine.execute(request.withKeepFor(HOUR), Lease::isHeld);
				case "clear" ->
					engine.clearKeptKey(request.key(), null, engine.find(request.key(), null).orElseThrow().period());
				case "waiters" -> engine.find(request.key(), null).orElseThrow().queue().size();
				default -> throw new IllegalArgumentException("Unknown command " + words[0]);
			};
		}
		catch (LockNotAcquiredException ex) {
			return TAKEN;
		}
		catch (LockStoreException ex) {
			return UNAVAILABLE;
		}
	}

}
