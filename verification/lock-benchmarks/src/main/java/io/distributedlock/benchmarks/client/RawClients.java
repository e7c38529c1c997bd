package io.distributedlock.benchmarks.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;

import io.distributedlock.benchmarks.plan.Contender.Client;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.sync.RedisCommands;

import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The least that a lock on Redis needs: {@code SET NX PX}, and a script that compares and
 * deletes. On a database, these are an auto-committed {@code INSERT} and {@code DELETE}.
 * There is no waiting, renewal or fencing token.
 */
final class RawClients {

	private static final String RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then"
			+ " return redis.call('del', KEYS[1]) end return 0";

	private RawClients() {
	}

	static LockClient connect(Endpoint endpoint) {
		if (endpoint.group().isDatabase()) {
			return database(endpoint);
		}
		return (endpoint.client() == Client.SOCKET) ? socket(endpoint) : lettuce(endpoint);
	}

	private static LockClient database(Endpoint endpoint) {
		JdbcTemplate jdbc = new JdbcTemplate(endpoint.database());
		jdbc.execute("CREATE TABLE " + endpoint.table() + " (name VARCHAR(64) PRIMARY KEY, owner VARCHAR(16))");
		String insert = "INSERT INTO " + endpoint.table() + " VALUES (?, ?)";
		String delete = "DELETE FROM " + endpoint.table() + " WHERE name = ? AND owner = ?";
		return (key, section) -> {
			String owner = newOwner();
			try {
				jdbc.update(insert, key, owner);
			}
			catch (DuplicateKeyException ex) {
				return false;
			}
			section.run();
			return released(jdbc.update(delete, key, owner) == 1, key);
		};
	}

	private static LockClient lettuce(Endpoint endpoint) {
		RedisCommands<String, String> redis = RedisClient.create("redis://" + endpoint.address()).connect().sync();
		String script = redis.scriptLoad(RELEASE);
		SetArgs ifAbsent = SetArgs.Builder.nx().px(Endpoint.TTL);
		return (key, section) -> {
			String name = endpoint.prefix() + ":" + key;
			String owner = newOwner();
			if (redis.set(name, owner, ifAbsent) == null) {
				return false;
			}
			section.run();
			Long deleted = redis.evalsha(script, ScriptOutputType.INTEGER, new String[] { name }, owner);
			return released(deleted == 1, name);
		};
	}

	private static LockClient socket(Endpoint endpoint) {
		ThreadLocal<Connection> connections = ThreadLocal.withInitial(() -> new Connection(endpoint.port()));
		String ttl = Long.toString(Endpoint.TTL.toMillis());
		return (key, section) -> {
			Connection connection = connections.get();
			String name = endpoint.prefix() + ":" + key;
			String owner = newOwner();
			if (!"+OK".equals(connection.send("SET", name, owner, "NX", "PX", ttl))) {
				return false;
			}
			section.run();
			return released(":1".equals(connection.send("EVALSHA", connection.script, "1", name, owner)), name);
		};
	}

	private static String newOwner() {
		return Long.toHexString(ThreadLocalRandom.current().nextLong());
	}

	private static boolean released(boolean deleted, String name) {
		if (!deleted) {
			throw new IllegalStateException("The server did not release " + name);
		}
		return true;
	}

	/**
	 * A blocking socket for commands whose reply is one line.
	 */
	private static final class Connection {

		private final OutputStream out;

		private final BufferedReader in;

		private final String script;

		Connection(int port) {
			try {
				Socket socket = new Socket(Endpoint.HOST, port);
				socket.setTcpNoDelay(true);
				this.out = socket.getOutputStream();
				this.in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
				send("SCRIPT", "LOAD", RELEASE);
				this.script = this.in.readLine();
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

		String send(String... words) throws IOException {
			StringBuilder command = new StringBuilder(160).append('*').append(words.length).append("\r\n");
			for (String word : words) {
				command.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
			}
			this.out.write(command.toString().getBytes(StandardCharsets.US_ASCII));
			return this.in.readLine();
		}

	}

}
