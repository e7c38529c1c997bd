package io.distributedlock.testsupport.exclusion;

import io.distributedlock.store.etcd.server.EtcdServer;

/**
 * An etcd server that runs until the JVM exits. The mutation tests start a test class
 * hundreds of times, and cannot wait for a new server each time.
 */
public final class SharedEtcd {

	private static final EtcdServer SERVER = EtcdServer.start("--unsafe-no-fsync", "--heartbeat-interval", "10",
			"--election-timeout", "100");

	static {
		Runtime.getRuntime().addShutdownHook(new Thread(SERVER::close));
	}

	private SharedEtcd() {
	}

	public static String endpoint() {
		return SERVER.endpoint();
	}

}
