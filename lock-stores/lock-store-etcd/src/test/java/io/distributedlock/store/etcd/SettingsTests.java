package io.distributedlock.store.etcd;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * What can be configured.
 */
@Tag("gate")
class SettingsTests {

	@Test
	void settingsThatCannotWorkAreRefusedWithAdvice() throws IOException {
		try (Gateway closed = Gateway.closed();
				Client client = Client.builder().endpoints("http://" + closed.address()).build()) {
			EtcdLockStore.Builder builder = EtcdLockStore.builder(client);
			assertThatIllegalArgumentException().isThrownBy(() -> builder.instanceId("a/b"))
				.withMessageContaining("letters, digits, dots, hyphens and underscores");
			assertThatIllegalArgumentException().isThrownBy(() -> builder.reservation(Duration.ZERO))
				.withMessageContaining("reservation")
				.withMessageContaining("at least 10 ms");
			assertThatIllegalArgumentException().isThrownBy(() -> builder.queueEntryTtl(Duration.ofMillis(-1)));
			assertThatIllegalArgumentException().isThrownBy(() -> builder.commandTimeout(Duration.ofMillis(9)));
			assertThatIllegalArgumentException().isThrownBy(() -> builder.leaseIdleTime(Duration.ZERO));
			assertThatIllegalArgumentException().isThrownBy(() -> builder.prefix(" ").build());
			try (EtcdLockStore store = EtcdLockStore.builder(client)
				.name("orders")
				.endpoints(List.of("http://etcd-1:2379"))
				.reservation(Duration.ofMillis(1500))
				.build()) {
				assertThat(store.name()).isEqualTo("orders");
				assertThat(store.reservation()).isEqualTo(Duration.ofMillis(1500));
				assertThat(store.instanceId()).matches("[A-Za-z0-9._-]+");
				assertThat(store).hasToString("EtcdLockStore orders at http://etcd-1:2379");
			}
		}
	}

}
