package io.distributedlock.store.zookeeper;

import java.io.IOException;
import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.spi.StoreException;
import io.distributedlock.testsupport.FreePorts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Settings that cannot work.
 */
@Tag("gate")
class SettingsTests {

	@Test
	void settingsThatCannotWorkSayWhatToUse() {
		ZooKeeperLockStore.Builder builder = ZooKeeperLockStore.builder("127.0.0.1:1");
		assertThatIllegalArgumentException().isThrownBy(() -> ZooKeeperLockStore.builder(" "))
			.withMessageContaining("zk1:2181");
		assertThatIllegalArgumentException().isThrownBy(() -> ZooKeeperLockStore.builder("zk1:2181/app"))
			.withMessageContaining("namespace");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.namespace("/x"))
			.withMessageContaining("namespace '/x'");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.instanceId("a b"))
			.withMessageContaining("instance id 'a b'");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.authorization(" ", new byte[0]))
			.withMessageContaining("digest");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.reservation(Duration.ZERO))
			.withMessageContaining("reservation");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.queueEntryTtl(Duration.ofMillis(-1)))
			.withMessageContaining("queue entry ttl");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.commandTimeout(Duration.ofMillis(9)))
			.withMessageContaining("command timeout");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.connectionTimeout(Duration.ofMillis(9)))
			.withMessageContaining("connection timeout");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.tickTime(Duration.ofMillis(9)))
			.withMessageContaining("tick time");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.ttl(Duration.ofMillis(9)))
			.withMessageContaining("ttl");
	}

	@Test
	void rejectedNamespaceNamesTheViolatedRule() {
		ZooKeeperLockStore.Builder builder = ZooKeeperLockStore.builder("127.0.0.1:1");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.namespace("zookeeper/locks"))
			.withMessageContaining("the first level cannot be 'zookeeper'");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.namespace("apps/../locks"))
			.withMessageContaining("A level cannot be '.' or '..'");
	}

	@Test
	@Tag("long")
	void whereNobodyListensBuildingFailsInTimeAndNamesTheServers() throws IOException {
		int port = FreePorts.reserve();
		long start = System.nanoTime();
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> ZooKeeperLockStore.builder("127.0.0.1:" + port)
				.authorization("digest", "user:secret".getBytes())
				.connectionTimeout(Duration.ofMillis(500))
				.build())
			.withMessageContaining("127.0.0.1:" + port)
			.withMessageNotContaining("secret")
			.matches(StoreException::isRetryable);
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(8));
	}

}
