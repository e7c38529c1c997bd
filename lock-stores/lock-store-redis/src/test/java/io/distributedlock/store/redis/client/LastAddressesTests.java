package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class LastAddressesTests {

	private static final InetAddress OLD = InetAddress.ofLiteral("127.0.0.1");

	private static final InetAddress NEW = InetAddress.ofLiteral("127.0.0.2");

	@Test
	void onlyTheLatestNamesAreRemembered() {
		LastAddresses addresses = new LastAddresses();
		for (int i = 0; i < 10 * LastAddresses.CAPACITY; i++) {
			addresses.resolved("node" + i, OLD);
			addresses.resolved("seed", NEW);
		}
		assertThat(addresses.of("seed")).isEqualTo(NEW);
		assertThat(addresses.of("node" + 9 * LastAddresses.CAPACITY)).isNull();
		assertThat(addresses.of("node" + (9 * LastAddresses.CAPACITY + 1))).isEqualTo(OLD);
	}

	@Test
	void connectionsLeaveTheLastAddressWhenTheNameResolvesToAnother() {
		HostAddresses addresses = new HostAddresses();
		addresses.hasMoved(Set.of(OLD), 0);
		addresses.reconnected();
		assertThat(addresses.hasMoved(Set.of(), 1)).isFalse();
		assertThat(addresses.hasMoved(Set.of(NEW), 2)).isTrue();
	}

}
