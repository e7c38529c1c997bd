package io.distributedlock.testsupport.exclusion;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.testsupport.FreePorts;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.RequestRecord;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper server inside this JVM, which can delay a chosen transaction. It runs until
 * the JVM exits, because the mutation tests start a test class hundreds of times.
 */
public final class EmbeddedZooKeeper {

	private static final EmbeddedZooKeeper INSTANCE = new EmbeddedZooKeeper();

	private final int port = FreePorts.reserve();

	private final Server server;

	private EmbeddedZooKeeper() {
		System.setProperty("zookeeper.forceSync", "no");
		System.setProperty("zookeeper.preAllocSize", "1024");
		try {
			Path directory = Files.createTempDirectory("zookeeper-" + this.port + "-");
			Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory.toFile())));
			this.server = new Server(directory.toFile());
			this.server.setMaxSessionTimeout(120_000);
			ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), this.port), 0)
				.startup(this.server);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException("Interrupted while ZooKeeper was starting", ex);
		}
	}

	private static void delete(File file) {
		File[] children = file.listFiles();
		if (children != null) {
			List.of(children).forEach(EmbeddedZooKeeper::delete);
		}
		file.delete();
	}

	public static EmbeddedZooKeeper get() {
		return INSTANCE;
	}

	public String connectString() {
		return "127.0.0.1:" + this.port;
	}

	/**
	 * Lets the given object delay a transaction for its key, or the proof of a session.
	 */
	public void intercept(DelayedWrite write) {
		this.server.write = write;
	}

	/**
	 * Executes the next transaction, and reports to its client that the connection was
	 * lost.
	 */
	public void loseNextReply() {
		this.server.losesReply.set(true);
	}

	/**
	 * Returns when the last transaction arrived, by {@link System#nanoTime()}.
	 */
	public long lastWriteAt() {
		return this.server.lastWriteAt;
	}

	public @Nullable DataNode node(String path) {
		return this.server.getZKDatabase().getNode(path);
	}

	public Duration sessionTimeout(long session) {
		return Duration.ofMillis(this.server.getZKDatabase().getSessionWithTimeOuts().getOrDefault(session, 0));
	}

	public void expire(long session) {
		this.server.expire(session);
	}

	private static final class Server extends ZooKeeperServer {

		/** A session's requests must stay in order, so they follow its delayed write. */
		private final Map<Long, List<Request>> delayed = new HashMap<>();

		private final AtomicBoolean losesReply = new AtomicBoolean();

		private volatile @Nullable DelayedWrite write;

		private volatile long lastWriteAt;

		Server(File directory) throws IOException {
			super(directory, directory, 1000);
		}

		@Override
		public void submitRequest(Request request) {
			if (request.type == OpCode.multi && this.losesReply.getAndSet(false)) {
				executeWithoutReply(request);
				return;
			}
			synchronized (this.delayed) {
				List<Request> requests = this.delayed.computeIfAbsent(request.sessionId, (id) -> new ArrayList<>());
				requests.add(request);
				if (requests.size() == 1 && !(request.type == OpCode.multi && delays(request))) {
					deliver(request.sessionId);
				}
			}
		}

		private void executeWithoutReply(Request request) {
			Request detached = new Request(null, request.sessionId, request.cxid, request.type,
					RequestRecord.fromBytes(request.readRequestBytes()), request.authInfo);
			detached.setOwner(request.getOwner());
			super.submitRequest(detached);
			try {
				request.cnxn.sendResponse(new ReplyHeader(request.cxid, 0, Code.CONNECTIONLOSS.intValue()), null, null);
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

		private boolean delays(Request transaction) {
			this.lastWriteAt = System.nanoTime();
			DelayedWrite write = this.write;
			String text = new String(transaction.readRequestBytes(), StandardCharsets.ISO_8859_1);
			boolean onlyProof = !text.contains("/wait/") && text.indexOf("/jvm/") == text.lastIndexOf("/jvm/");
			return write != null && (onlyProof || text.contains(write.key().id()))
					&& write.delays(() -> deliver(transaction.sessionId));
		}

		private void deliver(long session) {
			synchronized (this.delayed) {
				Objects.requireNonNull(this.delayed.remove(session)).forEach(super::submitRequest);
			}
		}

	}

}
