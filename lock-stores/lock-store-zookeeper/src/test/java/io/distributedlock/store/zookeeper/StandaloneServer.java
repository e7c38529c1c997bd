package io.distributedlock.store.zookeeper;

import java.util.Objects;

import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs a ZooKeeper server for the tests of one class.
 */
final class StandaloneServer implements BeforeAllCallback, AfterAllCallback {

	private @Nullable ZooKeeperServerProcess process;

	@Override
	public void beforeAll(ExtensionContext context) {
		this.process = ZooKeeperServerProcess.start();
	}

	@Override
	public void afterAll(ExtensionContext context) {
		if (this.process != null) {
			this.process.close();
		}
	}

	ZooKeeperServerProcess process() {
		return Objects.requireNonNull(this.process, "The server has not been started");
	}

	String connectString() {
		return process().connectString();
	}

}
