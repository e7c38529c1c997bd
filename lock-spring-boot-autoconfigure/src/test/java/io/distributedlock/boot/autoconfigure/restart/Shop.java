package io.distributedlock.boot.autoconfigure.restart;

import java.util.List;
import java.util.Scanner;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * An application with default settings that sells products without fencing tokens. As a
 * process, it reads a product from its input, and pauses its sale until the next line.
 */
final class Shop {

	private Shop() {
	}

	public static void main(String[] arguments) {
		Seller seller = start(arguments[0], List.of(arguments).subList(1, arguments.length)).getBean(Seller.class);
		Scanner input = new Scanner(System.in);
		System.out.println("READY");
		while (input.hasNextLine()) {
			int product = Integer.parseInt(input.nextLine());
			try {
				seller.sell(product, () -> {
					System.out.println("PAYING " + product);
					input.nextLine();
				});
				System.out.println("ENDED " + product + " normally");
			}
			catch (RuntimeException ex) {
				System.out.println("ENDED " + product + " " + ex.getClass().getSimpleName());
			}
		}
		Runtime.getRuntime().halt(0);
	}

	/**
	 * Starts an instance.
	 * @param client {@code lettuce}, {@code jedis} or {@code redisson}
	 */
	static ConfigurableApplicationContext start(String client, List<String> properties) {
		return new SpringApplicationBuilder(Database.class)
			.sources(client.equals("redisson") ? WithRedisson.class : WithAnnotation.class)
			.web(WebApplicationType.NONE)
			.properties(properties.toArray(String[]::new))
			.properties("spring.data.redis.client-type=" + client, "spring.main.banner-mode=off",
					"logging.level.root=off")
			.run();
	}

	interface Seller {

		void sell(int product, Runnable payment);

	}

	static class Stock {

		private final JdbcTemplate jdbc;

		Stock(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Transactional
		public void take(int product, Runnable payment) {
			Integer stock = this.jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, product);
			payment.run();
			this.jdbc.update("UPDATE product SET stock = ? - 1, sold = sold + 1 WHERE id = ?", stock, product);
		}

	}

	static class AnnotatedSeller implements Seller {

		private final Stock stock;

		AnnotatedSeller(Stock stock) {
			this.stock = stock;
		}

		@Override
		@DistributedLock(name = "stock", key = "#product")
		public void sell(int product, Runnable payment) {
			this.stock.take(product, payment);
		}

	}

	@Import(Stock.class)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
			JdbcTemplateAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
			TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class })
	static class Database {

	}

	@Import(AnnotatedSeller.class)
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, RedisLockStoreAutoConfiguration.class,
			DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
			DistributedLockTransactionAutoConfiguration.class })
	static class WithAnnotation {

	}

	static class WithRedisson {

		@Bean(destroyMethod = "shutdown")
		RedissonClient redisson(Environment environment) {
			Config config = new Config();
			String sentinels = environment.getProperty("spring.data.redis.sentinel.nodes");
			String nodes = environment.getProperty("spring.data.redis.cluster.nodes");
			if (sentinels != null) {
				config.useSentinelServers()
					.setMasterName("main")
					.setCheckSentinelsList(false)
					.setSentinelAddresses(addresses(sentinels));
			}
			else if (nodes != null) {
				config.useClusterServers().setNodeAddresses(addresses(nodes));
			}
			else {
				config.useSingleServer()
					.setAddress("redis://127.0.0.1:" + environment.getProperty("spring.data.redis.port"));
			}
			return Redisson.create(config);
		}

		@Bean
		Seller seller(RedissonClient redisson, Stock stock) {
			return (product, payment) -> {
				RLock lock = redisson.getLock("stock:" + product);
				if (!lock.tryLock()) {
					throw new IllegalStateException("The lock is busy");
				}
				try {
					stock.take(product, payment);
				}
				finally {
					lock.unlock();
				}
			};
		}

		private static List<String> addresses(String nodes) {
			return List.of(nodes.split(",")).stream().map((node) -> "redis://" + node).toList();
		}

	}

}
