package io.distributedlock.application.fencing;

import java.util.List;
import java.util.Map;
import java.util.Random;

import org.springframework.context.ConfigurableApplicationContext;

/**
 * An instance of the application in a process of its own, which can be stopped. It sells
 * all the time, each product in its own thread.
 */
final class Buyers {

	/** Which products are sold in which way. */
	static final Map<Class<? extends Shop>, List<Long>> PRODUCTS = Map.of(JdbcShop.class, List.of(11L, 12L, 13L, 14L),
			JpaShop.class, List.of(21L, 22L, 23L, 24L), ShopWithoutTransaction.class, List.of(31L, 32L, 33L, 34L),
			LateShopWithoutTransaction.class, List.of(41L, 42L, 43L, 44L, 45L, 46L, 47L, 48L));

	private Buyers() {
	}

	public static void main(String[] arguments) throws InterruptedException {
		ConfigurableApplicationContext application = FencedApplication.start(arguments[0],
				Integer.parseInt(arguments[1]));
		Random seeds = new Random(Long.parseLong(arguments[2]));
		PRODUCTS.forEach((type, products) -> products.forEach((product) -> {
			Shop shop = application.getBean(type);
			Random random = new Random(seeds.nextLong());
			new Thread(() -> {
				while (true) {
					Pause.buy(shop, product, slowly(random, 30));
				}
			}).start();
		}));
		System.out.println("ready");
		Thread.currentThread().join();
	}

	/**
	 * Makes the talk with the database so slow that whoever is stopped is mostly stopped
	 * in the middle of it.
	 */
	static Moments.Listener slowly(Random random, int milliseconds) {
		return (number) -> sleep(random.nextInt(milliseconds));
	}

	static void sleep(long milliseconds) {
		try {
			Thread.sleep(milliseconds);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
