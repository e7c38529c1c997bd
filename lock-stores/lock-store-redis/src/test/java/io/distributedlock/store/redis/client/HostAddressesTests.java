package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Random;
import java.util.Set;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule R16, with a lookup every two seconds.
 */
class HostAddressesTests {

	private final HostAddresses addresses = new HostAddresses();

	private long now;

	private boolean lookUp(int number) throws UnknownHostException {
		this.now += Duration.ofSeconds(2).toNanos();
		return this.addresses.hasMoved(Set.of(InetAddress.getByAddress(new byte[] { 127, 0, 0, (byte) number })),
				this.now);
	}

	@Test
	void newAddressIsFollowedImmediatelyAndUntilTheConnectionsAreReplaced() throws UnknownHostException {
		assertThat(lookUp(1)).isFalse();
		assertThat(lookUp(2)).isTrue();
		assertThat(lookUp(2)).isTrue();
		this.addresses.reconnected();
		assertThat(lookUp(2)).isFalse();
	}

	@Test
	void returnToARecentAddressIsFollowedAfterADelay() throws UnknownHostException {
		lookUp(1);
		lookUp(2);
		this.addresses.reconnected();
		lookUp(2);
		assertThat(lookUp(1)).isFalse();
		this.now += HostAddresses.ROTATION_DELAY.toNanos();
		assertThat(lookUp(1)).isTrue();
	}

	@Test
	void rotatingAddressesRarelyReplaceTheConnections() throws UnknownHostException {
		Random random = new Random(Seeds.fixed(1));
		int replacements = 0;
		for (int lookup = 0; lookup < 300; lookup++) {
			if (lookUp(1 + random.nextInt(3))) {
				replacements++;
				this.addresses.reconnected();
			}
		}
		assertThat(replacements).isBetween(1, 5);
	}

}
