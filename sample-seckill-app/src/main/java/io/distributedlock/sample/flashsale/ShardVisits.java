package io.distributedlock.sample.flashsale;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.sample.shop.ShopException;
import org.jspecify.annotations.Nullable;

/**
 * Lets one buyer of this instance go to a shard for all that want to. The others wait for
 * what it brings, instead of queueing at the lock for work that has been done. This saves
 * time only: the stock is guarded by the shard's lock.
 */
final class ShardVisits {

	private final Map<SaleRepository.ShardId, CompletableFuture<@Nullable RuntimeException>> underWay = new ConcurrentHashMap<>();

	/** Makes the visit, or waits for the one that is under way and fails if that does. */
	void makeOrAwait(String sale, int shard, Runnable visit) {
		SaleRepository.ShardId id = new SaleRepository.ShardId(sale, shard);
		CompletableFuture<@Nullable RuntimeException> own = new CompletableFuture<>();
		CompletableFuture<@Nullable RuntimeException> other = this.underWay.putIfAbsent(id, own);
		if (other != null) {
			RuntimeException failure = other.join();
			if (failure != null) {
				throw failure;
			}
			return;
		}
		RuntimeException failure = null;
		try {
			visit.run();
		}
		catch (RuntimeException ex) {
			// What the shop refuses one buyer says nothing about the others.
			failure = (ex instanceof ShopException) ? null : ex;
			throw ex;
		}
		finally {
			this.underWay.remove(id);
			own.complete(failure);
		}
	}

}
