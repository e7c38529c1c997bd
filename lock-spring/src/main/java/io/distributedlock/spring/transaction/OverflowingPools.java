package io.distributedlock.spring.transaction;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.beans.factory.DisposableBean;

/**
 * The {@link OverflowingPool} of each pool that a locked callback has used. This bean
 * requires HikariCP and Spring JDBC.
 */
public final class OverflowingPools implements DisposableBean {

	private final Map<Object, OverflowingPool> pools = new ConcurrentHashMap<>();

	OverflowingPool of(Object pool) {
		return this.pools.computeIfAbsent(pool, OverflowingPool::new);
	}

	@Override
	public void destroy() {
		for (OverflowingPool pool : this.pools.values()) {
			pool.close();
		}
	}

}
