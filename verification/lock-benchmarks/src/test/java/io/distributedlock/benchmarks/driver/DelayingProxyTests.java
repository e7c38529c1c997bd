package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CountDownLatch;

import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class DelayingProxyTests {

	/** More than the buffers of the sockets can hold. */
	private final byte[] data = new byte[16 << 20];

	private final CountDownLatch due = new CountDownLatch(1);

	private final ServerSocket listener;

	private final DelayingProxy proxy;

	DelayingProxyTests() throws IOException {
		new Random(1).nextBytes(this.data);
		this.listener = new ServerSocket(0, 10, DelayingProxy.address(0).getAddress());
		this.proxy = new DelayingProxy(this.listener.getLocalPort(), (received) -> this.due.await());
	}

	@AfterEach
	void close() throws IOException {
		this.proxy.close();
		this.listener.close();
	}

	@Test
	void delayedRepliesBlockNoSenderAndArriveInOrder() throws IOException {
		try (Socket client = connect(); Socket server = this.listener.accept()) {
			server.getOutputStream().write(this.data);
			client.getOutputStream().write(this.data);
			assertThat(Arrays.mismatch(server.getInputStream().readNBytes(this.data.length), this.data)).isNegative();
			server.shutdownOutput();
			assertThat(client.getInputStream().available()).isZero();
			this.due.countDown();
			assertThat(Arrays.mismatch(client.getInputStream().readAllBytes(), this.data)).isNegative();
		}
	}

	@Test
	void clientThatDoesNotReadBlocksNoOtherConnection() throws IOException {
		this.due.countDown();
		try (Socket slow = connect();
				Socket first = this.listener.accept();
				Socket fast = connect();
				Socket second = this.listener.accept()) {
			first.getOutputStream().write(this.data);
			second.getOutputStream().write(7);
			assertThat(fast.getInputStream().read()).isEqualTo(7);
			slow.shutdownOutput();
			second.shutdownOutput();
			assertThat(fast.getInputStream().read()).isEqualTo(-1);
		}
	}

	@Test
	void connectionIsClosedIfTheServerIsDown() throws IOException {
		try (Network network = new Network(FreePorts.reserve(), Duration.ofMillis(1));
				Socket client = new Socket(this.listener.getInetAddress(), network.port())) {
			assertThat(client.getInputStream().read()).isEqualTo(-1);
		}
	}

	@Test
	void roundTripIncludesTheDelay() throws IOException {
		assertThat(Network.measureMicros(Duration.ofMillis(3))).isGreaterThan(2900);
	}

	private Socket connect() throws IOException {
		return new Socket(this.listener.getInetAddress(), this.proxy.port());
	}

}
