package io.distributedlock.boot.autoconfigure.audit;

import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Collectors;

import io.distributedlock.spring.DistributedLock;
import io.grpc.ServerCall;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.CoreSubscriber;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the rejection of observers, and the warning about GraphQL's data loaders.
 */
@ExtendWith(OutputCaptureExtension.class)
class CallbackWarningTests {

	private static final String MUTATIONS = """
			import java.util.concurrent.*;
			import org.dataloader.*;

			@io.distributedlock.spring.DistributedLock(name = "wallet")
			public class Mutations {
				public interface WalletLoader extends DataLoader { }
				public CompletableFuture<String> future(long id, DataLoader loader) { return null; }
				public CompletionStage<String> subtype(WalletLoader loader) { return null; }
				public Flow.Publisher<String> publisher(DataLoader loader) { return null; }
				public CompletableFuture<String> registry(DataLoaderRegistry loaders) { return null; }
				public CompletableFuture<String> environment(graphql.schema.DataFetchingEnvironment env) { return null; }
				public String synchronous(DataLoader loader) { return null; }
				public CompletableFuture<String> withoutLoader(long id) { return null; }
			}
			""";

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@Test
	void returnedObserverFailsStartup() {
		this.runner.withBean(Uploads.class).run((context) -> {
			String errors = AuditedApplications.errors(context);
			assertMethods(errors, "messages after the lock has been released", "open", "subtype", "listener",
					"subscriber", "flowSubscriber", "future");
			assertThat(errors).contains("Uploads.open(): the method returns a StreamObserver");
		});
	}

	@Test
	void responseBeforeTheCommitFailsStartup() {
		this.runner.withBean(Orders.class)
			.run((context) -> assertMethods(AuditedApplications.errors(context), "before its transaction commits",
					"joining", "separate"));
	}

	@Test
	void asynchronousMethodWithLoaderCausesAWarning(@TempDir Path directory, CapturedOutput output) throws Exception {
		// The library compares only the names of these types.
		Map<String, String> sources = Map.of("Mutations", MUTATIONS, "DataLoader",
				"package org.dataloader; public interface DataLoader { }", "DataLoaderRegistry",
				"package org.dataloader; public class DataLoaderRegistry { }", "DataFetchingEnvironment",
				"package graphql.schema; public interface DataFetchingEnvironment { }");
		try (URLClassLoader loader = GeneratedClasses.compile(sources, directory)) {
			this.runner.withClassLoader(loader)
				.withBean(loader.loadClass("Mutations"))
				.run((context) -> assertThat(context).hasNotFailed());
			this.runner.withClassLoader(loader)
				.withPropertyValues(AuditedApplications.STRICT)
				.withBean(loader.loadClass("Mutations"))
				.run((context) -> assertThat(context).getFailure().hasMessageContaining("a load can hang"));
		}
		assertMethods(
				output.toString()
					.lines()
					.filter((line) -> !line.contains("(warning)"))
					.collect(Collectors.joining("\n")),
				"a load can hang and hold the lock 'wallet'", "future", "subtype", "publisher", "registry",
				"environment");
	}

	private static void assertMethods(String report, String text, String... methods) {
		assertThat(report.lines().filter((line) -> line.contains(text)).toList())
			.map((line) -> line.replaceFirst(".*(?:Uploads|Mutations|Orders)\\.(\\w+)\\(.*", "$1"))
			.containsExactlyInAnyOrder(methods);
	}

	@DistributedLock(name = "order")
	static class Orders {

		@Transactional
		public void joining(String request, StreamObserver<String> response) {
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void separate(String request, ServerCallStreamObserver<String> response) {
		}

		@Transactional(readOnly = true, timeoutString = "${timeout:5}")
		public void reading(String request, StreamObserver<String> response) {
		}

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		public void suspending(String request, StreamObserver<String> response) {
		}

		public void delegating(String request, StreamObserver<String> response) {
		}

		@Transactional
		public String returning(String request) {
			return request;
		}

	}

	interface Upload<T> {

		T open();

	}

	@DistributedLock(name = "upload")
	static class Uploads implements Upload<StreamObserver<String>> {

		@Override
		public StreamObserver<String> open() {
			return null;
		}

		public ClientResponseObserver<String, String> subtype() {
			return null;
		}

		public ServerCall.Listener<String> listener() {
			return null;
		}

		public CoreSubscriber<String> subscriber() {
			return null;
		}

		public Flow.Subscriber<String> flowSubscriber() {
			return null;
		}

		public CompletableFuture<StreamObserver<String>> future() {
			return null;
		}

		public void unary(String request, StreamObserver<String> response) {
		}

	}

}
