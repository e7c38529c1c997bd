package io.distributedlock.store.redis.server;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

import io.lettuce.core.cluster.SlotHash;

/**
 * Stands before real servers as the endpoint of a service does: one address for several
 * shards, which refuses a command whose keys have different slots, and scripts that may
 * do less.
 */
public final class ServiceProxy implements AutoCloseable {

	private static final int SLOTS_OF_EACH = 5461;

	private static final Set<String> OF_THE_CONNECTION = Set.of("HELLO", "AUTH", "CLIENT", "SELECT");

	private final List<RedisServerProcess> shards;

	private final UnaryOperator<String> scripts;

	private volatile boolean careless;

	private final ServerSocket listening;

	private final List<Closeable> connections = new CopyOnWriteArrayList<>();

	/**
	 * Makes a proxy.
	 * @param shards the servers; of a Cluster its primaries in the order of their slots
	 * @param scripts changes the text of scripts, so that the server refuses what the
	 * service would
	 */
	public ServiceProxy(List<RedisServerProcess> shards, UnaryOperator<String> scripts) {
		this.shards = shards;
		this.scripts = scripts;
		try {
			this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		start(() -> {
			while (true) {
				Socket client = opened(this.listening.accept());
				start(() -> serve(client));
			}
		});
	}

	/**
	 * Lets the server say of {@code TIME} in a script what it says of {@code WAIT}.
	 * @param script the text of a script
	 * @return the changed text
	 */
	public static String withoutTime(String script) {
		return script.replace("call('TIME')", "call('WAIT', 0, 0)");
	}

	/**
	 * Refuses keys that a script was not given.
	 * @param script the text of a script
	 * @return the changed text
	 */
	public static String withDeclaredKeysOnly(String script) {
		return """
				local server, given = redis, {}
				for _, key in ipairs(KEYS) do given[key] = true end
				local function undeclared(command, keys)
				  local last = (command == 'DEL' or command == 'MGET') and #keys or 1
				  if command == 'TIME' or command == 'PUBLISH' or command == 'WAIT' then last = 0 end
				  for i = 1, last do if not given[keys[i]] then return true end end
				end
				local redis = { replicate_commands = server.replicate_commands }
				function redis.call(command, ...)
				  if undeclared(command, { ... }) then error('script tried accessing undeclared key, key: ' .. (...)) end
				  return server.call(command, ...)
				end
				function redis.pcall(command, ...)
				  if undeclared(command, { ... }) then
				    return { err = 'ERR script tried accessing undeclared key, key: ' .. (...) }
				  end
				  return server.pcall(command, ...)
				end
				"""
				+ script;
	}

	/**
	 * Lets it send a command to the shard of its first key, wherever the others belong.
	 * @return this
	 */
	public ServiceProxy careless() {
		this.careless = true;
		return this;
	}

	/**
	 * Returns the port of the one address.
	 * @return the port
	 */
	public int port() {
		return this.listening.getLocalPort();
	}

	private Socket opened(Socket socket) throws IOException {
		socket.setTcpNoDelay(true);
		this.connections.add(socket);
		return socket;
	}

	private void serve(Socket client) throws IOException {
		List<Socket> servers = new ArrayList<>();
		try (client) {
			for (RedisServerProcess shard : this.shards) {
				servers.add(opened(new Socket(InetAddress.getLoopbackAddress(), shard.port())));
			}
			InputStream in = new BufferedInputStream(client.getInputStream());
			OutputStream out = new BufferedOutputStream(client.getOutputStream());
			for (List<byte[]> command = read(in); !command.isEmpty(); command = read(in)) {
				if (text(command.get(0)).equals("SUBSCRIBE")) {
					out.flush();
					relay(client, in, servers.get(0), command);
					return;
				}
				answer(command, servers, out);
				if (in.available() == 0) {
					out.flush();
				}
			}
		}
		finally {
			for (Socket server : servers) {
				server.close();
			}
		}
	}

	private static void relay(Socket client, InputStream in, Socket server, List<byte[]> first) throws IOException {
		send(first, server);
		start(() -> in.transferTo(server.getOutputStream()));
		server.getInputStream().transferTo(client.getOutputStream());
	}

	private void answer(List<byte[]> command, List<Socket> servers, OutputStream out) throws IOException {
		String name = text(command.get(0));
		if (OF_THE_CONNECTION.contains(name)) {
			for (int i = servers.size() - 1; i >= 0; i--) {
				send(command, servers.get(i));
				copy(servers.get(i).getInputStream(), (i == 0) ? out : OutputStream.nullOutputStream());
			}
			return;
		}
		int shard = 0;
		List<byte[]> forwarded = new ArrayList<>(command);
		if (name.startsWith("EVAL")) {
			int count = Integer.parseInt(text(command.get(2)));
			int slot = SlotHash.getSlot(command.get(3));
			for (byte[] key : command.subList(3, 3 + count)) {
				if (this.shards.size() > 1 && !this.careless && SlotHash.getSlot(key) != slot) {
					out.write(bytes("-CROSSSLOT Keys in request don't hash to the same slot (context='', command='"
							+ name.toLowerCase(Locale.ROOT) + "', original-slot='" + slot + "')\r\n"));
					return;
				}
			}
			shard = Math.min(slot / SLOTS_OF_EACH, this.shards.size() - 1);
			if (name.equals("EVAL")) {
				forwarded.set(1, bytes(this.scripts.apply(text(command.get(1)))));
			}
		}
		send(forwarded, servers.get(shard));
		copy(servers.get(shard).getInputStream(), out);
	}

	private static List<byte[]> read(InputStream in) throws IOException {
		if (in.read() != '*') {
			return List.of();
		}
		int count = Integer.parseInt(line(in));
		List<byte[]> words = new ArrayList<>();
		for (int i = 0; i < count; i++) {
			in.read();
			byte[] word = in.readNBytes(Integer.parseInt(line(in)));
			in.readNBytes(2);
			words.add(word);
		}
		return words;
	}

	private static void send(List<byte[]> command, Socket server) throws IOException {
		ByteArrayOutputStream request = new ByteArrayOutputStream();
		request.write(bytes("*" + command.size() + "\r\n"));
		for (byte[] word : command) {
			request.write(bytes("$" + word.length + "\r\n"));
			request.write(word);
			request.write(bytes("\r\n"));
		}
		request.writeTo(server.getOutputStream());
	}

	/**
	 * Copies one answer, whatever is in it.
	 */
	private static void copy(InputStream in, OutputStream out) throws IOException {
		int type = in.read();
		if (type < 0) {
			throw new EOFException();
		}
		String line = line(in);
		out.write(type);
		out.write(bytes(line + "\r\n"));
		if ("$=!".indexOf(type) >= 0 && !line.equals("-1")) {
			out.write(in.readNBytes(Integer.parseInt(line) + 2));
		}
		else if ("*~>%".indexOf(type) >= 0) {
			int parts = Integer.parseInt(line) * ((type == '%') ? 2 : 1);
			for (int i = 0; i < parts; i++) {
				copy(in, out);
			}
		}
	}

	private static String line(InputStream in) throws IOException {
		StringBuilder line = new StringBuilder();
		for (int next = in.read(); next != '\r'; next = in.read()) {
			if (next < 0) {
				throw new EOFException();
			}
			line.append((char) next);
		}
		in.read();
		return line.toString();
	}

	private static String text(byte[] word) {
		return new String(word, StandardCharsets.ISO_8859_1);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.ISO_8859_1);
	}

	private static void start(Work work) {
		Thread thread = new Thread(() -> {
			try {
				work.run();
			}
			catch (IOException ex) {
				// A side has closed its connection, and close() closes the others.
			}
		}, "service-proxy");
		thread.setDaemon(true);
		thread.start();
	}

	@Override
	public void close() {
		try {
			this.listening.close();
			for (Closeable connection : this.connections) {
				connection.close();
			}
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private interface Work {

		void run() throws IOException;

	}

}
