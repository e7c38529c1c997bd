package io.distributedlock.boot.autoconfigure.spelling;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.cache.CacheLockProperties;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockProperties;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockProperties;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests values that were copied from YAML into a properties file with their quotes.
 */
@ExtendWith(OutputCaptureExtension.class)
class QuotedValuesTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withUserConfiguration(AllProperties.class)
		.withPropertyValues("distributed-lock.store=memory");

	@ParameterizedTest
	@ValueSource(strings = { "redis.prefix", "redlock.prefix", "etcd.prefix", "shedlock.name", "integration.name",
			"cache.name", "cache.names" })
	void onlyAQuotedValueCausesAWarning(String name, CapturedOutput output) {
		String property = "distributed-lock." + name;
		start(property + "=men's,women's:");
		assertThat(output).doesNotContain("quotes");
		start(property + "=\"shop:\"");
		assertThat(output).containsOnlyOnce("quotes are part").contains(property, "\"shop:\"");
		start(property + "=${shop}lock:", "shop='shop:'");
		assertThat(output).contains("'shop:'lock:");
	}

	@Test
	void quotesStayInTheValue() {
		this.runner.withPropertyValues("distributed-lock.redis.prefix=\"shop:\"")
			.run((context) -> assertThat(context.getBean(DistributedLockProperties.class).redis().prefix())
				.isEqualTo("\"shop:\""));
	}

	@Test
	void quotesInThePlaceholderOfALockNameCauseAWarning(CapturedOutput output) {
		this.runner.withBean(Shop.class)
			.withPropertyValues("shop.lock=stock")
			.run((context) -> context.getBean(Shop.class).buy());
		assertThat(output).doesNotContain("quotes");
		this.runner.withBean(Shop.class)
			.withPropertyValues("shop.lock=\"stock\"")
			.run((context) -> context.getBean(Shop.class).buy());
		assertThat(output).containsOnlyOnce("quotes are part").contains("${shop.lock}", "Shop.buy()");
	}

	private void start(String... properties) {
		this.runner.withPropertyValues(properties).run((context) -> assertThat(context).hasNotFailed());
	}

	@EnableConfigurationProperties({ Redlock.class, Etcd.class, ShedLockProperties.class,
			IntegrationLockProperties.class, CacheLockProperties.class })
	static class AllProperties {

	}

	// The properties classes of these two stores are not visible in this package.
	@ConfigurationProperties("distributed-lock.redlock")
	record Redlock(String prefix) {

	}

	@ConfigurationProperties("distributed-lock.etcd")
	record Etcd(String prefix) {

	}

	static class Shop {

		@DistributedLock(name = "${shop.lock}")
		void buy() {
		}

	}

}
