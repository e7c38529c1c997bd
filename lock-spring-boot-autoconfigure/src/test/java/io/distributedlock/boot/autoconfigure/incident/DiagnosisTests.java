package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockSettings;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory.Reading;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.spring.event.LockBreachEvent.Cause;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class DiagnosisTests {

	private static final Duration TTL = Duration.ofSeconds(30);

	private final Reading single = new Reading(System.nanoTime(), List.of(server("a", false)));

	private final Reading cluster = new Reading(System.nanoTime(), List.of(server("a", false), server("b", false)));

	@Test
	void failoverInAClusterNamesTheMigrationOfTheSlot() {
		Diagnosis diagnosis = Diagnosis.of(server("replica", true), this.cluster, TTL);
		assertThat(diagnosis.cause()).isEqualTo(Cause.FAILOVER);
		assertThat(diagnosis.explanation()).contains("slot", "--cluster check").doesNotContain("wait-replicas");
	}

	@Test
	void serverThatWasDemotedAndPromotedAgainHasFailedOver() {
		assertThat(Diagnosis.of(server("a", true), this.single, TTL).cause()).isEqualTo(Cause.FAILOVER);
	}

	@Test
	void missingKeyInAClusterNamesAnAbortedMigration() {
		assertThat(Diagnosis.of(server("a", false), this.cluster, TTL).explanation()).contains("CLUSTER SETSLOT");
	}

	@Test
	void outageOfAClusterNamesAnInterruptedMigration() {
		assertThat(expiryInOutage(true)).contains("slot");
	}

	@Test
	void reportsOfASingleServerNameNoSlot() {
		assertThat(List.of(Diagnosis.of(server("replica", true), this.single, TTL).explanation(),
				Diagnosis.of(server("a", false), this.single, TTL).explanation(), expiryInOutage(false)))
			.noneMatch((explanation) -> explanation.contains("slot"));
	}

	private static String expiryInOutage(boolean cluster) {
		Remedies.OfLock lock = new Remedies.OfLock("stock", LockSettings.DEFAULTS, List.of(), LockSettings.DEFAULTS,
				false, false);
		return Diagnosis.of(LossReason.EXPIRED, lock, TTL, true, cluster).explanation();
	}

	private static StoreServer server(String id, boolean promoted) {
		return new StoreServer(id, Instant.now(), Duration.ofDays(1), promoted, 1, 1, false, null, 0, 0);
	}

}
