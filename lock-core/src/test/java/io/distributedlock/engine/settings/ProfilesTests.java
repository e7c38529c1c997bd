package io.distributedlock.engine.settings;

import java.time.Duration;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link Profiles}.
 */
class ProfilesTests {

	private final Profiles profiles = new Profiles();

	private final LockRequest request = LockRequest.of("order", 1);

	private final Profile cached = this.profiles.of(this.request, LockSettings.DEFAULTS);

	@Test
	void keysOfOneNameShareTheirProfile() {
		assertThat(this.profiles.of(LockRequest.of("order", 2), LockSettings.DEFAULTS)).isSameAs(this.cached);
	}

	@Test
	void otherSettingsHaveTheirOwnProfile() {
		assertThat(this.profiles.of(this.request, LockSettings.DEFAULTS.withWaitTime(Duration.ZERO)).waits()).isFalse();
	}

	@Test
	void readerHasItsOwnProfile() {
		assertThat(this.profiles.of(this.request.withMode(LockMode.READ), LockSettings.DEFAULTS).reads()).isTrue();
	}

	@Test
	void workHasItsOwnProfile() {
		assertThat(this.profiles.of(this.request.asWork(), LockSettings.DEFAULTS).terms().work()).isTrue();
	}

}
