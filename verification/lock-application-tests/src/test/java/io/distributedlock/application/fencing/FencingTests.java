package io.distributedlock.application.fencing;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.contract.Seeds;
import io.distributedlock.test.outage.Freezer;
import io.distributedlock.testsupport.ChildJvm;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The recipe of docs/reference/fencing.md, with holders that are paused past their ttl.
 */
@Tag("gate")
class FencingTests {

	private static final int PAUSES = 50;

	private static final long SEED = 34;

	private static PostgresServer postgres;

	private static RedisServerProcess redis;

	private static ConfigurableApplicationContext application;

	@BeforeAll
	static void start() throws SQLException {
		postgres = PostgresServer.start();
		redis = RedisServerProcess.start();
		FencedApplication.createTables(postgres);
		// A thread is paused here, and a pause of its process would pause renewals too.
		application = FencedApplication.start(postgres.url(), redis.port(), "distributed-lock.locks.stock.renew=false");
		fillPool();
	}

	/** Who waited for a new connection would have lost the lock before it began. */
	private static void fillPool() throws SQLException {
		List<Connection> connections = new ArrayList<>();
		for (int i = 0; i < 2 * PAUSES; i++) {
			connections.add(application.getBean(DataSource.class).getConnection());
		}
		for (Connection connection : connections) {
			connection.close();
		}
	}

	@AfterAll
	static void stop() {
		application.close();
		redis.close();
		postgres.close();
	}

	@Test
	void noUpdateIsLostWhereverAHolderIsPaused() throws Exception {
		assertThat(lostAfterPauses(JdbcShop.class, 1_000)).isZero();
		assertThat(lostAfterPauses(JpaShop.class, 2_000)).isZero();
		assertThat(lostAfterPauses(ShopWithoutTransaction.class, 3_000)).isZero();
		assertThat(lostAfterPauses(LateShop.class, 4_000)).as("compared with the write alone").isPositive();
		assertThat(lostAfterPauses(LateShopWithoutTransaction.class, 5_000)).as("the same without a transaction")
			.isPositive();
	}

	private static int lostAfterPauses(Class<? extends Shop> type, long firstProduct) throws Exception {
		FencedApplication.createProducts(postgres, firstProduct, PAUSES);
		Random random = new Random(Seeds.fixed(SEED));
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			List<Future<?>> ends = new ArrayList<>();
			for (int i = 0; i < PAUSES; i++) {
				ends.addAll(new Pause(application.getBean(type), firstProduct + i, random.nextInt(Pause.MOMENTS),
						random.nextInt(Pause.MOMENTS))
					.begin(threads));
			}
			for (Future<?> end : ends) {
				end.get(60, TimeUnit.SECONDS);
			}
		}
		finally {
			threads.shutdownNow();
		}
		return FencedApplication.lostUpdates(postgres, firstProduct, PAUSES);
	}

	/**
	 * Each stop meets twenty holders, each at a moment of its own. The process goes on a
	 * random time after the first of them was succeeded.
	 */
	@Test
	@Tag("long")
	void noUpdateIsLostWhenAProcessIsStopped() throws Exception {
		long seed = Seeds.fixed(SEED);
		Buyers.PRODUCTS.values().forEach((ids) -> FencedApplication.createProducts(postgres, ids.get(0), ids.size()));
		Process process = ChildJvm.of(Buyers.class, postgres.url(), String.valueOf(redis.port()), String.valueOf(seed))
			.redirectError(ProcessBuilder.Redirect.INHERIT)
			.start();
		try (BufferedReader output = process.inputReader()) {
			assertThat(output.lines().anyMatch("ready"::equals)).isTrue();
			Random random = new Random(seed);
			for (int stops = 0; stops < 10 || (stops < 50 && lost(LateShopWithoutTransaction.class) == 0); stops++) {
				stopOnce(process, random);
			}
		}
		finally {
			process.destroyForcibly().waitFor();
		}
		assertThat(lost(JdbcShop.class)).isZero();
		assertThat(lost(JpaShop.class)).isZero();
		assertThat(lost(ShopWithoutTransaction.class)).isZero();
		assertThat(lost(LateShopWithoutTransaction.class)).as("compared with the write alone").isPositive();
	}

	private static int lost(Class<? extends Shop> shop) {
		List<Long> products = Buyers.PRODUCTS.get(shop);
		return FencedApplication.lostUpdates(postgres, products.get(0), products.size());
	}

	private static void stopOnce(Process process, Random random) throws Exception {
		Buyers.sleep(20 + random.nextInt(30));
		Freezer.freeze(process.toHandle());
		CountDownLatch succeeded = new CountDownLatch(1);
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			List<Future<?>> ends = new ArrayList<>();
			Buyers.PRODUCTS.forEach((type, products) -> products.forEach((product) -> {
				Moments.Listener slowly = Buyers.slowly(new Random(random.nextLong()), 40);
				ends.add(threads.submit(() -> Pause.buy(application.getBean(type), product, (number) -> {
					succeeded.countDown();
					slowly.at(number);
				})));
			}));
			assertThat(succeeded.await(30, TimeUnit.SECONDS)).isTrue();
			Buyers.sleep(random.nextInt(60));
			Freezer.thaw(process.toHandle());
			for (Future<?> end : ends) {
				end.get(60, TimeUnit.SECONDS);
			}
		}
		finally {
			Freezer.thaw(process.toHandle());
			threads.shutdownNow();
		}
	}

	@Test
	void anEntityThatWasReadBeforeTheLockIsReadAgain() throws Exception {
		FencedApplication.createProducts(postgres, 2, 1);
		EntityManagerFactory factory = application.getBean(EntityManagerFactory.class);
		try (EntityManager ofTheRequest = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofTheRequest));
			assertThat(ofTheRequest.find(Product.class, 2L).getStock()).isEqualTo(FencedApplication.STOCK);
			Shop shop = application.getBean(JpaShop.class);
			CompletableFuture.runAsync(() -> Pause.buy(shop, 2, (number) -> {
			})).get(30, TimeUnit.SECONDS);
			Pause.buy(shop, 2, (number) -> {
			});
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory);
		}
		assertThat(FencedApplication.lostUpdates(postgres, 2, 1)).isZero();
	}

	@Test
	void theGuideShowsTheCodeThatIsTestedHere() throws IOException {
		StringBuilder code = new StringBuilder();
		try (Stream<Path> files = Files.list(Path.of("src/test/java", getClass().getPackageName().replace('.', '/')))) {
			for (Path file : files.toList()) {
				code.append(withoutSpace(Files.readString(file)));
			}
		}
		String guide = Files.readString(Path.of("../../docs/guide/transactions-and-fencing.md"));
		List<String> snippets = Pattern.compile("```java\\s(.*?)```", Pattern.DOTALL)
			.matcher(guide.substring(guide.indexOf("## Fencing out a former holder"))
					+ Files.readString(Path.of("../../docs/reference/fencing.md")))
			.results()
			.map((block) -> withoutSpace(block.group(1).replaceAll("(?m)^import .*", "")))
			.toList();
		assertThat(snippets).hasSize(2).allSatisfy((snippet) -> assertThat(code).contains(snippet));
	}

	private static String withoutSpace(String text) {
		return text.replaceAll("\\s", "");
	}

}
