package io.distributedlock.store.zookeeper.session;

import org.apache.zookeeper.KeeperException.Code;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.distributedlock.spi.StoreException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What failures say.
 */
@Tag("gate")
class FailuresTests {

	private final Failures failures = new Failures("zk1:2181");

	@ParameterizedTest
	@EnumSource(Code.class)
	void everyFailureNamesTheServersAndSaysSomething(Code code) {
		StoreException failure = this.failures.of(code);
		assertThat(failure.getMessage()).contains("zk1:2181").hasSizeGreaterThan(40);
		boolean unknown = switch (code) {
			case NOAUTH, AUTHFAILED, INVALIDACL, NOTREADONLY, QUOTAEXCEEDED, UNIMPLEMENTED, THROTTLEDOP -> false;
			default -> true;
		};
		assertThat(failure.mayHaveExecuted()).isEqualTo(unknown);
	}

	@Test
	void whatNobodyCanMendByWaitingIsNotTriedAgain() {
		assertThat(this.failures.of(Code.NOAUTH).isRetryable()).isFalse();
		assertThat(this.failures.of(Code.NOAUTH)).hasMessageContaining("denied access");
		assertThat(this.failures.of(Code.CONNECTIONLOSS).isRetryable()).isTrue();
		assertThat(this.failures.of(Code.SESSIONEXPIRED).isRetryable()).isTrue();
	}

}
