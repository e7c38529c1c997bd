package io.distributedlock.store.redis;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

import io.distributedlock.store.redis.server.RedisServerProcess;

/**
 * Records the scripts that an action causes. The statistics of the server cannot show
 * them, because they also count the background checks of every store.
 */
public final class ScriptMonitor {

	private static final int TIMEOUT_MILLIS = 30_000;

	private ScriptMonitor() {
	}

	/**
	 * Runs an action, and returns the commands of each script that it has called.
	 * @param argument part of an argument that only the calls of the action have
	 */
	public static List<List<String>> record(RedisServerProcess redis, String argument, Runnable action) {
		try (Socket socket = new Socket("127.0.0.1", redis.port())) {
			socket.setSoTimeout(TIMEOUT_MILLIS);
			BufferedReader reader = new BufferedReader(
					new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
			socket.getOutputStream().write("MONITOR\r\n".getBytes(StandardCharsets.US_ASCII));
			reader.readLine();
			action.run();
			String end = UUID.randomUUID().toString();
			redis.command("ECHO", end);
			return scripts(reader.lines().takeWhile((line) -> !line.contains(end)).toList(), argument);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** The commands of a script follow its call. A script that Redis lacks has none. */
	private static List<List<String>> scripts(List<String> lines, String argument) {
		List<List<String>> scripts = new ArrayList<>();
		List<String> commands = new ArrayList<>();
		for (String line : lines) {
			if (line.contains(" lua] ")) {
				commands.add(line.split("\"")[1].toUpperCase(Locale.ROOT));
			}
			else {
				commands = new ArrayList<>();
				if (line.contains(argument)) {
					scripts.add(commands);
				}
			}
		}
		scripts.removeIf(List::isEmpty);
		return scripts;
	}

}
