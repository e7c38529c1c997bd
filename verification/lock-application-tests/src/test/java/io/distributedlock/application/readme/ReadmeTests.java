package io.distributedlock.application.readme;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import io.distributedlock.application.Servers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The first page that people read.
 */
class ReadmeTests {

	private static final String ENGLISH = "README.md";

	private static final String CHINESE = "README.zh-CN.md";

	private static final int STOCK = 20;

	private static final int BUYERS = 60;

	@ParameterizedTest
	@ValueSource(strings = { ENGLISH, CHINESE })
	void theExampleSellsExactlyWhatIsThere(String name, @TempDir Path folder) throws Exception {
		Page page = Page.read(name);
		Class<?> shop = ExampleCompiler.compile(page.example("java"), folder);
		Properties settings = PropertiesLoaderUtils
			.loadProperties(new ByteArrayResource(page.example("properties").getBytes()));
		Servers.POSTGRES.query("CREATE TABLE IF NOT EXISTS readme_product (id text PRIMARY KEY, stock int)");
		Servers.POSTGRES.query("CREATE TABLE IF NOT EXISTS readme_order (product_id text, user_id text)");
		try (ConfigurableApplicationContext application = new SpringApplicationBuilder(ReadmeApplication.class, shop)
			.resourceLoader(new DefaultResourceLoader(shop.getClassLoader()))
			.web(WebApplicationType.NONE)
			.initializers((context) -> context.getEnvironment()
				.getPropertySources()
				.addLast(new PropertiesPropertySource(name, settings)))
			.run("--spring.data.redis.port=" + Servers.REDIS.port(),
					"--spring.datasource.url=" + Servers.POSTGRES.url(), "--distributed-lock.jdbc.enabled=false",
					"--spring.main.banner-mode=off", "--logging.level.root=warn")) {
			Products products = application.getBean(Products.class);
			products.add(name, STOCK);
			sell(application.getBean(BuyingService.class), name);
			assertThat(products.stock(name)).isZero();
			assertThat(application.getBean(Orders.class).of(name)).hasSize(STOCK).doesNotHaveDuplicates();
		}
	}

	private static void sell(BuyingService shop, String productId) {
		ExecutorService threads = Executors.newFixedThreadPool(BUYERS);
		try {
			List<CompletableFuture<Void>> buyers = new ArrayList<>();
			for (int i = 0; i < BUYERS; i++) {
				String user = "user-" + i;
				buyers.add(CompletableFuture.runAsync(() -> {
					try {
						shop.buy(productId, user);
					}
					catch (SoldOutException ex) {
						// Came too late.
					}
				}, threads));
			}
			buyers.forEach(CompletableFuture::join);
		}
		finally {
			threads.shutdown();
		}
	}

	@Test
	void theDependencyIsThatOfThisVersion() throws Exception {
		String dependency = Page.read(ENGLISH).example("xml");
		String starter = Files.readString(Path.of("../..", "lock-spring-boot-starter", "pom.xml"));
		String version = dependency.replaceAll("(?s).*<version>(.*)</version>.*", "$1");
		assertThat(dependency).contains("<groupId>io.distributedlock</groupId>",
				"<artifactId>lock-spring-boot-starter</artifactId>");
		assertThat(starter).contains("<artifactId>lock-spring-boot-starter</artifactId>",
				"<version>" + version + "</version>");
	}

	@Test
	void bothLanguagesHaveTheSameExamplesLinksAndFigures() {
		Page english = Page.read(ENGLISH);
		Page chinese = Page.read(CHINESE);
		assertThat(chinese.examples()).isEqualTo(english.examples());
		assertThat(chinese.links()).isEqualTo(english.links());
		assertThat(chinese.numbers()).isEqualTo(english.numbers());
	}

}
