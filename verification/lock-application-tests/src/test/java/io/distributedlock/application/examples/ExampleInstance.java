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

import com.jayway.jsonpath.JsonPath;
import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A running instance of an {@link ExampleProject}.
 */
final class ExampleInstance {

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final ConfigurableApplicationContext context;

	private final Function<String, Class<?>> classes;

	ExampleInstance(ConfigurableApplicationContext context, Function<String, Class<?>> classes) {
		this.context = context;
		this.classes = classes;
	}

	ConfigurableApplicationContext context() {
		return this.context;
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

	void shutDown() {
		this.context.close();
	}

	String address() {
		return "127.0.0.1:" + this.context.getEnvironment().getRequiredProperty("local.server.port");
	}

	<T> T read(String path, String jsonPath) {
		return read(URI.create("http://" + address() + path), jsonPath);
	}

	/**
	 * Sends a GET request and returns a part of its JSON response.
	 */
	static <T> T read(URI uri, String jsonPath) {
		HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(60)).build();
		return JsonPath.read(HTTP.sendAsync(request, BodyHandlers.ofString()).join().body(), jsonPath);
	}

	HttpResponse<String> post(String path) {
		return postJson(path, "");
	}

	HttpResponse<String> postJson(String path, String body, String... headers) {
		return postAsync(path, body, headers).join();
	}

	CompletableFuture<HttpResponse<String>> postAsync(String path, String body, String... headers) {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address() + path))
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
