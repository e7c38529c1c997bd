package io.distributedlock.boot.autoconfigure.diagnostics;

import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.SpringBootVersion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/**
 * Which starter goes with which Spring Boot.
 */
class SpringBootVersionCheckTests {

	@ParameterizedTest
	@CsvSource({ "3.5.0, true", "3.5.16, true", "4.0.0, false", "4.2.0, false", "4.3.0-SNAPSHOT, false",
			"5.0.0-M1, false" })
	void supportedVersionsStart(String version, boolean forBoot3) {
		assertThatNoException().isThrownBy(() -> SpringBootVersionCheck.check(version, forBoot3));
	}

	@ParameterizedTest
	@ValueSource(strings = { "2.7.18", "3.2.12", "3.3.13", "3.4.13" })
	void olderVersionsAreToldWhichOnesAreSupported(String version) {
		assertThat(refusal(version, true)).contains("3.5", "4.0");
		assertThat(refusal(version, false)).contains("3.5", "4.0");
	}

	@Test
	void whoHasTheStarterOfAnotherVersionIsToldItsName() {
		assertThat(refusal("3.5.16", false))
			.contains("Replace lock-spring-boot-starter with lock-spring-boot-3-starter");
		assertThat(refusal("4.2.0", true)).contains("Replace it with lock-spring-boot-starter");
	}

	@Test
	void theVersionThatIsHereIsSupported() {
		assertThatNoException().isThrownBy(() -> SpringBootVersionCheck.check(SpringBootVersion.getVersion(), false));
	}

	private static String refusal(String version, boolean forBoot3) {
		LockStoreSetupException refusal = catchThrowableOfType(LockStoreSetupException.class,
				() -> SpringBootVersionCheck.check(version, forBoot3));
		assertThat(refusal).hasMessageContaining(version);
		return FailureAnalyses.of(refusal).getAction();
	}

}
