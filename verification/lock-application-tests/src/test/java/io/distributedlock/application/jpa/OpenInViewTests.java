package io.distributedlock.application.jpa;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

import io.distributedlock.application.Servers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;

import org.junit.jupiter.api.Tag;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

/**
 * Two instances with Spring Boot's defaults, which keep one persistence context open for
 * the whole request.
 */
@Tag("gate")
class OpenInViewTests {

	private static final int STOCK = 100;

	private static final int BUYERS = 300;

	private static final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	@BeforeAll
	static void start() {
		for (int i = 0; i < 2; i++) {
			instances.add(new SpringApplicationBuilder(ShopApplication.class)
				.run(Servers.arguments("--spring.jpa.hibernate.ddl-auto=" + ((i == 0) ? "create" : "none"))));
		}
	}

	@AfterAll
	static void stop() {
		instances.forEach(ConfigurableApplicationContext::close);
	}

	@RepeatedTest(3)
	void whatTheControllerReadBeforeTheLockSellsNothingTwice() {
		Products products = instances.get(0).getBean(Products.class);
		products.save(new Product("phone", STOCK));

		List<HttpResponse<String>> answers = order(BUYERS);

		TreeMap<Integer, Integer> outcomes = new TreeMap<>();
		answers.forEach((answer) -> outcomes.merge(answer.statusCode(), 1, Integer::sum));
		assertThat(outcomes).containsOnly(entry(200, STOCK), entry(409, BUYERS - STOCK));
		assertThat(answers.stream().filter((answer) -> answer.statusCode() == 200).map(HttpResponse::body).toList())
			.allSatisfy((body) -> assertThat(body).contains("\"reviews\":0"))
			.map((body) -> number(body, "left"))
			.containsExactlyInAnyOrderElementsOf(IntStream.range(0, STOCK).boxed().toList());
		assertThat(answers).filteredOn((answer) -> answer.statusCode() == 200)
			.allSatisfy(
					(answer) -> assertThat(number(answer.body(), "stock")).isEqualTo(number(answer.body(), "left")));
		assertThat(products.findById("phone").orElseThrow().stock).isZero();
	}

	private static List<HttpResponse<String>> order(int buyers) {
		HttpClient client = HttpClient.newHttpClient();
		Semaphore underWay = new Semaphore(32);
		List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
		for (int i = 0; i < buyers; i++) {
			String port = instances.get(i % 2).getEnvironment().getProperty("local.server.port");
			HttpRequest request = HttpRequest
				.newBuilder(URI.create("http://127.0.0.1:" + port + "/products/phone/orders"))
				.POST(HttpRequest.BodyPublishers.noBody())
				.build();
			underWay.acquireUninterruptibly();
			answers.add(client.sendAsync(request, HttpResponse.BodyHandlers.ofString())
				.whenComplete((answer, thrown) -> underWay.release()));
		}
		return answers.stream().map(CompletableFuture::join).toList();
	}

	private static int number(String json, String field) {
		return Integer.parseInt(json.replaceAll(".*\"" + field + "\":(\\d+).*", "$1"));
	}

}
