package io.distributedlock.sample.catalog;

import java.util.List;

import io.distributedlock.sample.SeckillTest;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * A price change that gets only half way.
 */
@SeckillTest
class CatalogServiceTests {

	@Test
	void aFailureBetweenCommitAndCacheLeavesNoOldPage(@Autowired JdbcClient jdbc,
			@Autowired TransactionTemplate transaction) {
		Cache pages = new ConcurrentMapCache(CatalogService.PAGES) {
			@Override
			public void put(Object key, Object value) {
				throw new IllegalStateException("The instance dies here");
			}
		};
		SimpleCacheManager caches = new SimpleCacheManager();
		caches.setCaches(List.of(pages));
		caches.initializeCaches();
		CatalogService catalog = new CatalogService(jdbc, transaction, (name, key) -> 0, caches);
		long price = pages.get("lamp", () -> catalog.page("lamp")).price();
		assertThatIllegalStateException().isThrownBy(() -> catalog.changePrice("lamp", price + 1));
		assertThat(pages.get("lamp", () -> catalog.page("lamp")).price()).isEqualTo(price + 1);
	}

}
