package io.distributedlock.boot3;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;

import io.distributedlock.boot3.shop.Shop;
import io.distributedlock.boot3.shop.ShopApplication;
import io.distributedlock.boot3.shop.StockReport;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Two instances of a shop on Spring Boot 3, with each store and client.
 */
@Tag("all")
class ShopTests {

	private static final int STOCK = 90;

	private static RedisServerProcess redis;

	@BeforeAll
	static void startRedis() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stopRedis() {
		redis.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis with lettuce", "redis with jedis", "jdbc with lettuce" })
	void twoInstancesSellEachItemOnce(String setting) throws Exception {
		String[] words = setting.split(" with ");
		try (ConfigurableApplicationContext first = start(words[0], words[1]);
				ConfigurableApplicationContext second = start(words[0], words[1])) {
			first.getBean(JdbcTemplate.class).update("MERGE INTO stock VALUES ('book', ?)", STOCK);
			assertThat(buyFromManyThreads(first.getBean(Shop.class), second.getBean(Shop.class)))
				.containsExactlyInAnyOrderElementsOf(IntStream.range(0, STOCK).boxed().toList());
			assertThat(get(first, "locks")).contains("\"name\":\"stock\"").contains("\"acquired\":" + STOCK / 2);
			assertThat(get(first, "health")).contains("\"lock\":{\"status\":\"UP\"");
			assertThat(get(first, "metrics/lock.acquire?tag=lock.name:stock&tag=outcome:acquired"))
				.contains("\"value\":" + STOCK / 2 + ".0");
			jobsGoOnRunning(first, second);
			registriesShareTheirLocks(first, second);
			first.getBean(Shop.class).knownAmount("book");
			assertThat(get(first, "metrics/cache.gets")).contains("\"amounts\"");
		}
	}

	private static ConfigurableApplicationContext start(String store, String client) {
		return SpringApplication.run(ShopApplication.class, "--distributed-lock.store=" + store,
				"--distributed-lock.jdbc.initialize-schema=always", "--spring.data.redis.host=127.0.0.1",
				"--spring.data.redis.port=" + redis.port(), "--spring.data.redis.client-type=" + client,
				"--spring.datasource.url=jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
	}

	/** All kinds of methods that Spring Boot 3 has, on both instances. */
	private static List<Integer> buyFromManyThreads(Shop... instances) throws Exception {
		ExecutorService buyers = Executors.newFixedThreadPool(20);
		List<Future<Integer>> bought = new ArrayList<>();
		for (int i = 0; i < STOCK; i++) {
			Shop shop = instances[i % instances.length];
			Callable<Integer> purchase = switch (i % 3) {
				case 0 -> () -> shop.buy("book");
				case 1 -> () -> shop.buyLater("book").get();
				default -> () -> Objects.requireNonNull(shop.buyReactively("book").block());
			};
			bought.add(buyers.submit(purchase));
		}
		buyers.shutdown();
		List<Integer> left = new ArrayList<>();
		for (Future<Integer> each : bought) {
			left.add(each.get());
		}
		return left;
	}

	private static void jobsGoOnRunning(ConfigurableApplicationContext first, ConfigurableApplicationContext second) {
		StockReport one = first.getBean(StockReport.class);
		StockReport other = second.getBean(StockReport.class);
		int before = one.runs() + other.runs();
		await().until(() -> one.runs() + other.runs() > before + 1);
	}

	private static void registriesShareTheirLocks(ConfigurableApplicationContext first,
			ConfigurableApplicationContext second) throws Exception {
		Lock lock = first.getBean(LockRegistry.class).obtain("leader");
		LockRegistry others = second.getBean(LockRegistry.class);
		ExecutorService elsewhere = Executors.newSingleThreadExecutor();
		assertThat(lock.tryLock()).isTrue();
		try {
			assertThat(elsewhere.submit(() -> others.obtain("leader").tryLock()).get()).isFalse();
			assertThat(get(second, "locks?id=integration:leader")).contains("\"state\":\"HELD\"");
			assertThat(get(first, "locks")).as("two spellings of one name")
				.contains("\"ttl\":\"PT41S\"", "\"maxHold\":\"PT2H\"");
			assertThat(get(second, "locks/integration/leader")).contains("\"state\":\"HELD\"");
		}
		finally {
			lock.unlock();
			elsewhere.shutdown();
		}
	}

	private static String get(ConfigurableApplicationContext application, String endpoint)
			throws IOException, InterruptedException {
		String port = application.getEnvironment().getRequiredProperty("local.server.port");
		HttpResponse<String> response = HttpClient.newHttpClient()
			.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/" + endpoint)).build(),
					HttpResponse.BodyHandlers.ofString());
		assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
		return response.body();
	}

}
