package io.distributedlock.boot.autoconfigure.audit;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLockAdvisor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for transactions and caches whose order puts them outside the lock.
 */
class AdviceOrderTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withBean(ConcurrentMapCacheManager.class, () -> new ConcurrentMapCacheManager())
		.withBean(Accounts.class);

	@Test
	void asynchronousTransactionsAndCacheWritesOutsideTheLockFailStartup() {
		this.runner.withUserConfiguration(Outside.class).run((context) -> {
			assertThat(AuditedApplications.errors(context).lines().toList())
				.map((line) -> line.replaceFirst(".*Accounts\\.(\\w+).*the order of (@\\w+).*", "$1 $2"))
				.containsExactlyInAnyOrder("reactive @EnableTransactionManagement",
						"future @EnableTransactionManagement", "put @EnableCaching", "evict @EnableCaching",
						"grouped @EnableCaching");
			assertThat(context).getFailure()
				.hasMessageContaining("@EnableCaching(order = DistributedLockAdvisor.ORDER + 1)");
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { WithoutOrder.class, Inside.class })
	void bothRemediesWork(Class<?> configuration) {
		this.runner.withUserConfiguration(configuration).run((context) -> assertThat(context).hasNotFailed());
	}

	@EnableCaching(order = 0)
	@EnableTransactionManagement(order = 0)
	static class Outside {

	}

	@EnableCaching
	@EnableTransactionManagement
	static class WithoutOrder {

	}

	@EnableCaching(order = DistributedLockAdvisor.ORDER + 1)
	@EnableTransactionManagement(order = DistributedLockAdvisor.ORDER + 1)
	static class Inside {

	}

	@DistributedLock(name = "account", key = "#id")
	static class Accounts {

		@Transactional
		public Mono<String> reactive(String id) {
			return Mono.just(id);
		}

		@Transactional
		public CompletableFuture<String> future(String id) {
			return CompletableFuture.completedFuture(id);
		}

		@Transactional
		public void blocking(String id) {
		}

		public Mono<String> withoutTransaction(String id) {
			return Mono.just(id);
		}

		@CachePut("accounts")
		public String put(String id) {
			return id;
		}

		@CacheEvict("accounts")
		public void evict(String id) {
		}

		@Caching(evict = @CacheEvict("accounts"))
		public void grouped(String id) {
		}

		@Cacheable("accounts")
		public String read(String id) {
			return id;
		}

	}

}
