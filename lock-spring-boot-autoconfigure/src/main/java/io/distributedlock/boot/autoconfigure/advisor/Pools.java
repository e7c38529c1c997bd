package io.distributedlock.boot.autoconfigure.advisor;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;

/**
 * Notices when a pool of database connections is used up while enough callers wait for
 * locks to be the cause. The one class of the advisor that needs Spring Boot's JDBC
 * support.
 */
final class Pools {

	private final Map<String, DataSourcePoolMetadata> pools = new TreeMap<>();

	private final Map<String, Shortage> shortages = new ConcurrentHashMap<>();

	private final List<String> names;

	private final ConfigurableListableBeanFactory beans;

	private final DataSourcePoolMetadataProvider provider;

	Pools(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		this.provider = new CompositeDataSourcePoolMetadataProvider(
				beans.getBeanProvider(DataSourcePoolMetadataProvider.class).stream().toList());
		this.names = List
			.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class, false, false));
	}

	/** A lazy data source stays lazy, and is found once somebody else has made it. */
	private @Nullable DataSourcePoolMetadata find(@Nullable BeanFactory factory, String name) {
		if (!(factory instanceof ConfigurableListableBeanFactory level)) {
			return null;
		}
		return (level.containsSingleton(name) && level.getSingleton(name) instanceof DataSource source)
				? this.provider.getDataSourcePoolMetadata(source) : find(level.getParentBeanFactory(), name);
	}

	void sample(long waiters) {
		if (waiters == 0) {
			return;
		}
		this.names.forEach((name) -> this.pools.computeIfAbsent(name, (absent) -> find(this.beans, name)));
		this.pools.forEach((name, pool) -> {
			int size = Objects.requireNonNullElse(pool.getMax(), 0);
			// The holder may have one of the connections, and the lock store another.
			if (size > 0 && waiters >= Math.max(1, size - 2)
					&& Objects.requireNonNullElse(pool.getActive(), 0) >= size) {
				this.shortages.put(name, new Shortage(System.nanoTime(), size, waiters));
			}
		});
	}

	void check(Findings findings) {
		this.shortages.values().removeIf((shortage) -> System.nanoTime() - shortage.at > Usage.PERIOD.toNanos());
		this.shortages.forEach((name, shortage) -> findings.add(Rule.POOL_EXHAUSTED, name,
				"All " + shortage.size + " connections were in use while " + shortage.waiters
						+ " callers waited for locks.",
				"Acquire the lock before the transaction begins, by placing"
						+ " @DistributedLock on the outermost @Transactional method."
						+ " With open-in-view, a request that has read before the lock waits with its connection. Set"
						+ " spring.jpa.open-in-view=false, or distributed-lock.transaction.release-idle-connection=true"
						+ " if requests set no tenant or other state on their connection."
						+ " Alternatively, set spring.datasource.hikari.maximum-pool-size="
						+ (shortage.waiters + shortage.size) + "."));
	}

	private record Shortage(long at, int size, long waiters) {
	}

}
