package io.distributedlock.benchmarks.plan;

import java.util.List;

/**
 * A kind of request to the shop.
 *
 * @param id the name on the command line
 * @param products the number of products from which each sale chooses
 * @param reads the other entities that the request loads first
 * @param sales the sales of one request
 * @param clear whether the session is cleared after each sale
 */
public record ShopScenario(String id, int products, int reads, int sales, boolean clear) {

	/** The number of products that are for sale. */
	public static final int PRODUCTS = 100_000;

	/** The scenarios in which all contenders take part. */
	public static final List<ShopScenario> COMPARED = List.of(new ShopScenario("spread", PRODUCTS, 0, 1, false),
			new ShopScenario("spread-read-20", PRODUCTS, 20, 1, false), new ShopScenario("hot", 1, 0, 1, false),
			new ShopScenario("hot-read-3", 1, 3, 1, false), new ShopScenario("hot-read-20", 1, 20, 1, false),
			new ShopScenario("loop-200", PRODUCTS, 0, 200, false));

	/** The scenarios with locks in the database, on the application's pool. */
	public static final List<ShopScenario> DATABASE = List.of(
			new ShopScenario("database-spread", PRODUCTS, 0, 1, false),
			new ShopScenario("database-hot", 1, 0, 1, false));

	/**
	 * The scenarios that show how this library's cost grows with the length of a loop.
	 */
	public static final List<ShopScenario> GROWTH = List.of(new ShopScenario("clear-200", PRODUCTS, 0, 200, true),
			new ShopScenario("clear-2000", PRODUCTS, 0, 2000, true),
			new ShopScenario("loop-2000", PRODUCTS, 0, 2000, false));

	/**
	 * Returns the name on the benchmark page.
	 */
	public String title() {
		if (this.sales > 1) {
			return "Loop of " + this.sales + " sales";
		}
		return ((this.products > 1) ? "Random product" : "Hot product")
				+ ((this.reads > 0) ? ", " + this.reads + " earlier entities" : "");
	}

	/**
	 * Returns the number of concurrent requests. A loop runs alone, because the peers
	 * would lose another request's sale of a product that is already in the session.
	 */
	public int connections() {
		if (DATABASE.contains(this)) {
			return 64;
		}
		return (this.sales > 1) ? 1 : 8;
	}

	/**
	 * Returns this scenario with a loop that is short enough for a turn of the warm-up.
	 */
	public ShopScenario forWarmUp() {
		return new ShopScenario(this.id, this.products, this.reads, Math.min(this.sales, 50), this.clear);
	}

	/**
	 * Returns the path and the query of the request.
	 */
	public String request(Library library) {
		return "/buy?library=%s&products=%s&reads=%s&sales=%s&clear=%s".formatted(library, this.products, this.reads,
				this.sales, this.clear);
	}

}
