package io.distributedlock.boot.autoconfigure.memory;

import java.util.List;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockStore;
import io.distributedlock.spi.Ticker;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.InMemoryLockStore;
import io.distributedlock.test.ManualTicker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.Assert;

/**
 * Auto-configuration for locks within this JVM, if {@code distributed-lock.store} is
 * {@code memory}, or beside other stores if {@code distributed-lock.memory.enabled} is
 * true. The store is for applications with a single instance, development and tests. It
 * is never a fallback for a store that is unavailable.
 */
@AutoConfiguration(before = DistributedLockAutoConfiguration.class)
@ConditionalOnClass(InMemoryLockServer.class)
@ConditionalOnLockStore("memory")
@EnableConfigurationProperties(DistributedLockProperties.class)
public final class MemoryLockStoreAutoConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(MemoryLockStoreAutoConfiguration.class);

	@Bean
	@ConditionalOnMissingBean
	InMemoryLockServer inMemoryLockServer(DistributedLockProperties properties, ObjectProvider<ManualTicker> clocks) {
		ManualTicker clock = clocks.getIfAvailable();
		return InMemoryLockServer.builder()
			.storeName("memory")
			.ticker((clock != null) ? clock : Ticker.SYSTEM)
			.reservation(properties.reservation())
			.queueEntryTtl(properties.recheck().multipliedBy(3))
			.build();
	}

	/**
	 * The clock of the engine, which looks this bean up by name. It advances with a
	 * {@link ManualTicker} and also in real time, so that a waiting caller and the
	 * shutdown still time out. A clock that is faster than the store's is safe, because a
	 * lease then ends before its record expires.
	 */
	@Bean(autowireCandidate = false)
	@Lazy
	Ticker lockEngineTicker(ObjectProvider<InMemoryLockServer> servers, ObjectProvider<ManualTicker> clocks) {
		List<Ticker> inUse = servers.stream().map(InMemoryLockServer::ticker).toList();
		ManualTicker declared = clocks.getIfAvailable();
		Assert.state(declared == null || inUse.contains(declared),
				"The ManualTicker bean has no effect, because the InMemoryLockServer bean uses another clock."
						+ " Pass the ManualTicker to InMemoryLockServer.builder().ticker(...), or remove one of the beans.");
		Ticker manual = (declared != null) ? declared
				: inUse.stream().filter(ManualTicker.class::isInstance).findFirst().orElse(null);
		return (manual != null) ? () -> System.nanoTime() + manual.nanoTime() : Ticker.SYSTEM;
	}

	// Lazy like the others: the warning is for those whose locks are there.
	@Bean
	@Lazy
	@ConditionalOnMissingBean
	InMemoryLockStore inMemoryLockStore(InMemoryLockServer server, LockInstanceId instanceId) {
		logger.warn("Locks in the store 'memory' apply within this JVM only. They do not exclude other instances,"
				+ " so run only one instance, also during a deployment. A restart discards all locks and kept keys.");
		return server.connect(instanceId.value());
	}

}
