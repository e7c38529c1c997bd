package io.distributedlock.sample.proof;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import javax.sql.DataSource;

import org.springframework.stereotype.Component;

/**
 * Callers ask for a page that is not cached and takes 300 ms to load. Then as many come
 * again, of whom one in nine changes the price.
 */
@Component
class CacheProof implements Proof {

	private final DataSource database;

	CacheProof(DataSource database) {
		this.database = database;
	}

	@Override
	public String name() {
		return "cache";
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException, SQLException {
		trial.sql("INSERT INTO catalog_product (id, price) VALUES (:id, 100)").update();
		String path = "/api/catalog/" + trial.id();
		int loads = countLoads(trial, path);
		int oldPrices = countOldPrices(trial, path);
		long version = trial.number("SELECT version FROM catalog_product WHERE id = :id");
		long cached = trial.balancer().send(0, "GET", path).expect(200).json().get("version").asLong();
		return Finding.of(Finding.text("%,d %s for %,d callers", loads, (loads == 1) ? "load" : "loads", trial.size()),
				Figure.expecting(1, "Database loads on a cache miss", loads),
				Figure.of("Subsequent price changes", version), Figure.expecting(0, "Stale prices returned", oldPrices),
				Figure.expecting(0, "Changes missing from the cache", version - cached));
	}

	private int countLoads(Trial trial, String path) throws InterruptedException, SQLException {
		Set<String> loads = ConcurrentHashMap.newKeySet();
		List<Future<?>> calls;
		try (SlowTable products = new SlowTable(this.database, "catalog_product")) {
			products.holdReads();
			calls = trial.begin(trial.size(), (number) -> loads
				.add(trial.balancer().send(number, "GET", path).expect(200).json().get("loadId").asString()));
			products.delayFirstStatement(trial, Duration.ofMillis(300));
		}
		trial.join(calls);
		return loads.size();
	}

	/** A price is old if anybody had seen a newer one before it was asked for. */
	private int countOldPrices(Trial trial, String path) throws InterruptedException {
		AtomicLong newest = new AtomicLong();
		AtomicInteger old = new AtomicInteger();
		trial.storm(trial.size(), (number) -> {
			long seenBefore = newest.get();
			Answer answer = (number % 9 == 0)
					? trial.balancer().send(number, "PUT", path, Map.of("price", 101 + number))
					: trial.balancer().send(number, "GET", path);
			long version = answer.expect(200).json().get("version").asLong();
			newest.accumulateAndGet(version, Math::max);
			if (version < seenBefore) {
				old.incrementAndGet();
			}
		});
		return old.get();
	}

}
