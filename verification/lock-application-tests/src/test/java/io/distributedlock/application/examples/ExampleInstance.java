package io.distributedlock.application.examples;

import java.lang.reflect.Method;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A running instance of an {@link ExampleProject}.
 */
final class ExampleInstance {

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final ApplicationContext context;

	private final Function<String, Class<?>> classes;

	ExampleInstance(ApplicationContext context, Function<String, Class<?>> classes) {
		this.context = context;
		this.classes = classes;
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	/**
	 * Calls a method through the proxy of a bean of the example.
	 */
	Object call(String className, String methodName, Object... arguments) {
		Class<?> type = this.classes.apply(className);
		Method method = ClassUtils.getMethod(type, methodName, (Class<?>[]) null);
		return ReflectionUtils.invokeMethod(method, bean(type), arguments);
	}

	HttpResponse<String> post(String path) {
		return postJson(path, "");
	}

	HttpResponse<String> postJson(String path, String body, String... headers) {
		return postAsync(path, body, headers).join();
	}

	CompletableFuture<HttpResponse<String>> postAsync(String path, String body, String... headers) {
		String port = this.context.getEnvironment().getRequiredProperty("local.server.port");
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
			.timeout(Duration.ofSeconds(60))
			.header("Content-Type", "application/json")
			.POST(BodyPublishers.ofString(body));
		if (headers.length > 0) {
			request.headers(headers);
		}
		return HTTP.sendAsync(request.build(), BodyHandlers.ofString());
	}

	/**
	 * Runs assertions while another owner holds a lock.
	 */
	void whileHeld(LockRequest request, Runnable assertions) {
		try (Lease lease = bean(LockTemplate.class).acquire(request.withOwner(LockOwner.create("another owner")))) {
			assertions.run();
			lease.assertHeld();
		}
	}

}
