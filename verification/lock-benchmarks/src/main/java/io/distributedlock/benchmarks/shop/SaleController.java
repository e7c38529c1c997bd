package io.distributedlock.benchmarks.shop;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

import io.distributedlock.benchmarks.plan.Library;
import jakarta.persistence.LockModeType;
import org.redisson.api.RedissonClient;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Sells random products under the lock of the requested contender.
 */
@RestController
class SaleController {

	private final Sales service;

	private final RedissonClient redisson;

	private final ExpirableLockRegistry<?> registry;

	SaleController(Sales service, RedissonClient redisson, @Qualifier("peer") ExpirableLockRegistry<?> registry) {
		this.service = service;
		this.redisson = redisson;
		this.registry = registry;
	}

	@GetMapping("/buy")
	String buy(Library library, int products, int reads, int sales, boolean clear) throws InterruptedException {
		if (reads > 0) {
			this.service.browse(reads);
		}
		for (int i = 0; i < sales; i++) {
			long id = 1 + ThreadLocalRandom.current().nextInt(products);
			switch (library) {
				case OURS -> this.service.sellWithAnnotation(id);
				case REDISSON -> sell(id, this.redisson.getLock("redisson:" + id));
				case SPRING_INTEGRATION -> sell(id, this.registry.obtain(Long.toString(id)));
				case NATIVE -> this.service.sell(id, LockModeType.PESSIMISTIC_WRITE);
				default -> throw new IllegalArgumentException(library + " is not a contender in the shop");
			}
			if (clear) {
				this.service.clearSession();
			}
		}
		return "ok";
	}

	private void sell(long id, Lock lock) throws InterruptedException {
		if (!lock.tryLock(30, TimeUnit.SECONDS)) {
			throw new IllegalStateException("Timed out waiting for the lock of product " + id);
		}
		try {
			this.service.sell(id, LockModeType.NONE);
		}
		finally {
			lock.unlock();
		}
	}

}
