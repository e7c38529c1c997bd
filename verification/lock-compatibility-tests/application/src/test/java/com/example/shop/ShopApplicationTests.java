package com.example.shop;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.aot.AotDetector;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Annotation, transaction, job, endpoint, health and meters, on the Spring Boot that is
 * there.
 */
class ShopApplicationTests {

	/** What is processed ahead of time has the client that it was built with. */
	static List<String> clients() {
		return AotDetector.useGeneratedArtifacts() ? List.of("lettuce") : List.of("lettuce", "jedis");
	}

	@ParameterizedTest
	@MethodSource("clients")
	void twoInstancesSellEachItemOnce(String client) throws Exception {
		try (LocalRedis redis = LocalRedis.start();
				ConfigurableApplicationContext one = start(redis, client, "always");
				ConfigurableApplicationContext two = start(redis, client, "never")) {
			assertThat(buyFromManyThreads(one.getBean(Shop.class), two.getBean(Shop.class)))
				.containsExactlyInAnyOrderElementsOf(IntStream.range(0, 100).boxed().toList());
			await().until(() -> one.getBean(StockReport.class).runs() + two.getBean(StockReport.class).runs() > 2);
			for (ConfigurableApplicationContext instance : List.of(one, two)) {
				assertThat(get(instance, "locks")).contains("\"name\":\"stock\"").contains("\"acquired\":50");
				assertThat(get(instance, "health")).contains("\"lock\":{").contains("\"status\":\"UP\"");
				assertThat(get(instance, "metrics/lock.acquire?tag=lock.name:stock&tag=outcome:acquired"))
					.contains("\"value\":50.0");
				assertThat(instance.getBean(RedisConnectionFactory.class).toString()).containsIgnoringCase(client);
			}
			System.out.println("Sold 100 of 100 over two instances on Spring Boot " + SpringBootVersion.getVersion()
					+ ", Java " + Runtime.version().feature() + ", with " + client
					+ (AotDetector.useGeneratedArtifacts() ? ", processed ahead of time" : ""));
		}
	}

	private static ConfigurableApplicationContext start(LocalRedis redis, String client, String makeTables) {
		return new SpringApplicationBuilder(ShopApplication.class).main(ShopApplication.class)
			.run("--server.port=0", "--server.address=127.0.0.1", "--spring.data.redis.host=127.0.0.1",
					"--spring.data.redis.port=" + redis.port(), "--spring.data.redis.client-type=" + client,
					"--spring.datasource.url=jdbc:h2:mem:" + client, "--spring.sql.init.mode=" + makeTables);
	}

	private static List<Integer> buyFromManyThreads(Shop... shops) throws Exception {
		ExecutorService buyers = Executors.newFixedThreadPool(20);
		List<Future<Integer>> left = IntStream.range(0, 100)
			.mapToObj((i) -> buyers.submit(() -> shops[i % shops.length].buy("book")))
			.toList();
		buyers.shutdown();
		List<Integer> all = new ArrayList<>();
		for (Future<Integer> each : left) {
			all.add(each.get());
		}
		return all;
	}

	private static String get(ConfigurableApplicationContext application, String endpoint) throws Exception {
		String port = application.getEnvironment().getRequiredProperty("local.server.port");
		HttpResponse<String> response = HttpClient.newHttpClient()
			.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/" + endpoint)).build(),
					HttpResponse.BodyHandlers.ofString());
		assertThat(response.statusCode()).isEqualTo(200);
		return response.body();
	}

}
