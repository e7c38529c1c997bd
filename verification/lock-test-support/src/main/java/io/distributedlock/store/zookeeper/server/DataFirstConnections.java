package io.distributedlock.store.zookeeper.server;

import java.io.IOException;

import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * Lets a single server read its data before it accepts clients. Otherwise it neither
 * answers nor closes a connection that comes in between (ZOOKEEPER-5051), and that client
 * waits for the whole timeout of its session.
 */
public final class DataFirstConnections extends NIOServerCnxnFactory {

	@Override
	public void startup(ZooKeeperServer server, boolean startServer) throws IOException, InterruptedException {
		if (startServer) {
			server.startdata();
		}
		super.startup(server, startServer);
	}

}
