package io.distributedlock.boot.autoconfigure.web;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.http.ResponseEntity;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the rejection of a locked method that streams a download, and its remedy.
 */
class StreamedResponseTests {

	@ParameterizedTest
	@ValueSource(classes = { Download.class, FutureDownload.class })
	void messageAdvisesLockingTheMethodThatWrites(Class<?> controller) {
		AuditedApplications.runner()
			.withBean(controller)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("(out) -> exports.write(out)")
				.hasMessageNotContaining("Return a CompletableFuture"));
	}

	@Test
	void remedyWritesTheContentUnderTheLock() {
		AuditedApplications.runner().withBean(Exports.class).run((context) -> {
			Exports exports = context.getBean(Exports.class);
			StreamingResponseBody body = exports::write;
			ByteArrayOutputStream response = new ByteArrayOutputStream();
			body.writeTo(response);
			assertThat(response.toString(StandardCharsets.UTF_8)).isEqualTo("[export]");
		});
	}

	static class Download {

		@DistributedLock(name = "export")
		public StreamingResponseBody download() {
			return OutputStream::flush;
		}

	}

	static class FutureDownload {

		@DistributedLock(name = "export")
		public CompletableFuture<ResponseEntity<StreamingResponseBody>> download() {
			return CompletableFuture.completedFuture(ResponseEntity.ok(OutputStream::flush));
		}

	}

	static class Exports {

		@DistributedLock(name = "export")
		public void write(OutputStream out) throws IOException {
			out.write(AuditedApplications.heldLocks().toString().getBytes(StandardCharsets.UTF_8));
		}

	}

}
