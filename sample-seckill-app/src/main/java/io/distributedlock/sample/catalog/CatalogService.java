package io.distributedlock.sample.catalog;

import java.util.Objects;
import java.util.UUID;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.sample.shop.ShopException;
import io.distributedlock.spring.DistributedLock;

import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Shows pages and changes prices. Both write to the cache, so both hold the same lock:
 * else a slow load could put the old price over the new one.
 * <p>
 * Redis compares no tokens. A holder that is paused past its ttl can still put an old
 * page, which stays until it expires. So charge the price of the database.
 */
@Service
class CatalogService {

	static final String PAGES = "product-pages";

	/** The name under which the starter locks entries of caches. */
	private static final String LOCK = "cache";

	private final JdbcClient jdbc;

	private final TransactionTemplate transaction;

	private final Fence fence;

	private final Cache pages;

	CatalogService(JdbcClient jdbc, TransactionTemplate transaction, Fence fence, CacheManager caches) {
		this.jdbc = jdbc;
		this.transaction = transaction;
		this.fence = fence;
		this.pages = Objects.requireNonNull(caches.getCache(PAGES));
	}

	/** With {@code distributed-lock.cache.enabled}, a miss takes the page's lock. */
	@Cacheable(cacheNames = PAGES, sync = true)
	public ProductPage page(String id) {
		return load(id);
	}

	/**
	 * Not {@code @Transactional}: the price is committed before the cache has it. The old
	 * page goes first, so a crash at any point leaves no page rather than a wrong one.
	 */
	@DistributedLock(name = LOCK, key = { "'" + PAGES + "'", "#id" })
	public ProductPage changePrice(String id, long price) {
		this.pages.evictIfPresent(id);
		ProductPage page = this.transaction.execute((status) -> {
			this.fence.enter(LOCK, PAGES, id);
			this.jdbc.sql("UPDATE catalog_product SET price = ?, version = version + 1 WHERE id = ?")
				.params(price, id)
				.update();
			return load(id);
		});
		this.pages.put(id, page);
		return page;
	}

	private ProductPage load(String id) {
		return this.jdbc.sql("SELECT price, version FROM catalog_product WHERE id = ?")
			.param(id)
			.query((row, index) -> new ProductPage(id, row.getLong("price"), row.getLong("version"), UUID.randomUUID()))
			.optional()
			.orElseThrow(() -> new ShopException.NotFound("product", id));
	}

}
