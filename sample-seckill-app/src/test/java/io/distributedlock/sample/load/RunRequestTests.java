package io.distributedlock.sample.load;

import java.net.URI;
import java.util.List;

import io.distributedlock.sample.shop.InvalidRequestException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link RunRequest}. Nothing is sent here, whatever is let through.
 */
class RunRequestTests {

	private static final URI SELF = URI.create("http://127.0.0.1:8080");

	@ParameterizedTest
	@ValueSource(strings = { "http://example.org", "http://192.168.0.1:8080", "https://127.0.0.1:8080",
			"http://127.0.0.1.example.org", "http://user@127.0.0.1:8080", "http://127.0.0.1:8080/elsewhere",
			"http://localhost.example.org:80" })
	void onlyInstancesOnThisMachineAreStormed(String target) {
		assertThatExceptionOfType(InvalidRequestException.class).isThrownBy(() -> to(target))
			.withMessageContaining("'" + target + "' is not on this machine");
	}

	@Test
	void aPortThatCannotBeIsRefusedBeforeTheRun() {
		assertThat(to("http://127.0.0.1:65535").targets()).hasSize(1);
		assertThatExceptionOfType(InvalidRequestException.class).isThrownBy(() -> to("http://127.0.0.1:65536"))
			.withMessage("port of a target is 65536. It must be from 1 to 65535.");
	}

	@ParameterizedTest
	@ValueSource(strings = { "127.0.0.1:8080", "localhost:8080" })
	void targetWithoutASchemeIsRejectedWithTheCause(String target) {
		assertThatExceptionOfType(InvalidRequestException.class).isThrownBy(() -> to(target))
			.withMessageContaining("does not start with http://");
	}

	private static RunRequest to(String target) {
		return new RunRequest.Body(null, null, null, null, null, null, List.of(target)).toRequest(SELF);
	}

}
