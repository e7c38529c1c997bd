package io.distributedlock.boot.autoconfigure.resources;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;

import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An outage of a server that the application does not need ends almost immediately.
 */
class TcpProxyTests {

	@Test
	void portCanBeOpenedAgainImmediately() throws IOException {
		try (TcpProxy proxy = new TcpProxy(FreePorts.reserve(), FreePorts.reserve())) {
			for (int i = 0; i < 200; i++) {
				proxy.refuseConnections();
				proxy.restore();
				try (Socket client = new Socket(InetAddress.getLoopbackAddress(), proxy.port())) {
					client.setSoTimeout(10_000);
					assertThat(client.getInputStream().read()).as("closed, because no server listens").isEqualTo(-1);
				}
			}
		}
	}

}
