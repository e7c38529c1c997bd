package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import io.distributedlock.otherstarter.Starters.Consumer;
import io.distributedlock.otherstarter.Starters.Defaults;
import io.distributedlock.otherstarter.Starters.Earlier;
import io.distributedlock.otherstarter.Starters.Importer;
import io.distributedlock.otherstarter.Starters.Indirect;
import io.distributedlock.otherstarter.Starters.Local;
import io.distributedlock.otherstarter.Starters.Named;
import io.distributedlock.spring.integration.DistributedLockRegistry;
import io.distributedlock.spring.shedlock.DistributedLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the adapters in an application in which another starter offers the same beans.
 */
@ExtendWith(OutputCaptureExtension.class)
class AdapterOrderTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
						DistributedLockAspectAutoConfiguration.class, ShedLockAutoConfiguration.class,
						IntegrationLockAutoConfiguration.class, CacheLockAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory");

	@Test
	void adaptersYieldToALateAutoConfiguration(CapturedOutput output) {
		this.runner.withConfiguration(AutoConfigurations.of(OtherStarter.class)).run((context) -> {
			assertThat(context).getBeanNames(LockProvider.class).containsExactly("otherProvider");
			assertThat(context).getBeanNames(LockRegistry.class).containsExactly("otherRegistry");
			assertThat(output).doesNotContain("uses the lock store")
				.contains(OtherStarter.class.getName() + " also declares a LockRegistry");
		});
	}

	@Test
	@Tag("gate")
	void adaptersReplaceDefaultsThatAreLocalOrLackADependency(CapturedOutput output) {
		withStarters(Defaults.class)
			.withPropertyValues("distributed-lock.shedlock.name=jobs", "distributed-lock.locks.jobs.ttl=1m")
			.run((context) -> {
				assertThat(context).getBean(LockRegistry.class).isInstanceOf(DistributedLockRegistry.class);
				LockProvider provider = context.getBean(LockProvider.class);
				LockConfiguration job = new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1),
						Duration.ZERO);
				SimpleLock lock = provider.lock(job).orElseThrow();
				assertThat(context.getBean(LockTemplate.class)
					.tryAcquire(LockRequest.of("jobs", "job").withWaitTime(Duration.ZERO))).isEmpty();
				lock.unlock();
				assertThat(output)
					.contains("replaces the bean 'databaseProvider'", "replaces the bean 'localRegistry'",
							"uses the lock store 'memory' and the lock name 'jobs'", "LockRegistry uses the lock store",
							"locks.jobs have no effect")
					.doesNotContain("does not match", "not eligible");
			});
	}

	@Test
	void localRegistryIsReplacedWithLazyInitialization() {
		withStarters(Defaults.class)
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.run((context) -> assertThat(context).getBean(LockRegistry.class)
				.isInstanceOf(DistributedLockRegistry.class));
	}

	@Test
	void defaultsStayIfTheyHaveTheirDependencyOrTheAdapterIsDisabled() {
		withStarters(Defaults.class).withBean(DataSource.class, DriverManagerDataSource::new)
			.withPropertyValues("distributed-lock.integration.enabled=false")
			.run((context) -> assertThat(context).hasSingleBean(DefaultLockRegistry.class)
				.doesNotHaveBean(AdapterLockName.class));
	}

	@Test
	void defaultThatIsDeclaredAsALocalRegistryStaysWithAWarning(CapturedOutput output) {
		withStarters(Local.class)
			.run((context) -> assertThat(context).getBean(LockRegistry.class).isInstanceOf(DefaultLockRegistry.class));
		assertThat(output).contains("The bean in use is 'declaredRegistry'");
	}

	@Test
	void localRegistryThatAStarterOrdersBeforeTheAdapterStays() {
		withStarters(Earlier.class)
			.run((context) -> assertThat(context).getBean(LockRegistry.class).isInstanceOf(DefaultLockRegistry.class));
	}

	@Test
	void dependencyOfAWorkingDefaultIsCreatedOnce() {
		AtomicInteger created = new AtomicInteger();
		withStarters(Defaults.class).withBean(DataSource.class, () -> {
			created.incrementAndGet();
			return new DriverManagerDataSource();
		}, (definition) -> definition.setScope("prototype")).run((context) -> assertThat(created).hasValue(1));
	}

	@Test
	void namedRegistryOfAStarterExistsAlongsideTheAdapter() {
		withStarters(Named.class).run((context) -> assertThat(context).getBeanNames(LockRegistry.class)
			.containsExactlyInAnyOrder("aggregatorRegistry", "distributedLockRegistry"));
	}

	@Test
	void adapterReplacesADefaultWhoseDependencyLacksABean() {
		withStarters(Indirect.class).run((context) -> assertThat(context).getBean(LockProvider.class)
			.isInstanceOf(DistributedLockProvider.class));
	}

	@Test
	void postProcessorReceivesTheAdapterThatReplacesADefault() {
		withStarters(Defaults.class).withBean(ProviderUser.class)
			.run((context) -> assertThat(context.getBean(ProviderUser.class).provider())
				.isInstanceOf(DistributedLockProvider.class));
	}

	@Test
	void localRegistryOfTheApplicationStays() {
		this.runner.withUserConfiguration(Defaults.class)
			.withBean(DataSource.class, DriverManagerDataSource::new)
			.run((context) -> assertThat(context).getBean(LockRegistry.class).isInstanceOf(DefaultLockRegistry.class));
	}

	@Test
	void activeAdaptersLogTheirStore(CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock.cache.enabled=true", "distributed-lock.shedlock.name=jobs")
			.run((context) -> assertThat(output).contains(
					"ShedLock's LockProvider uses the lock store 'memory' and the lock name 'jobs'",
					"Spring Integration's LockRegistry uses the lock store 'memory'",
					"Cache locking uses the lock store 'memory'"));
	}

	@Test
	void starterThatOnlyUsesTheAdaptersFindsThem() {
		withStarters(Consumer.class).run((context) -> assertThat(context).hasBean("job"));
	}

	@Test
	void starterThatImportsItsBeansReplacesTheAdapters() {
		withStarters(Importer.class).run((context) -> {
			assertThat(context).getBeanNames(LockProvider.class).containsExactly("importedProvider");
			assertThat(context).getBeanNames(LockRegistry.class).containsExactly("distributedLockRegistry");
		});
	}

	/** Filters the candidates as Spring Boot does, which the runner omits. */
	private ApplicationContextRunner withStarters(Class<?> starter) {
		String order = "io.distributedlock.boot.autoconfigure.adapter.AdapterOrder";
		String[] names = { order + "$ShedLockOrderAutoConfiguration", order + "$IntegrationOrderAutoConfiguration",
				starter.getName() };
		boolean[] matches = ((AutoConfigurationImportFilter) BeanUtils
			.instantiateClass(ClassUtils.resolveClassName(order, null))).match(names, null);
		return this.runner.withConfiguration(AutoConfigurations.of(IntStream.range(0, names.length)
			.filter((i) -> matches[i])
			.mapToObj((i) -> ClassUtils.resolveClassName(names[i], null))
			.toArray(Class<?>[]::new)));
	}

	record ProviderUser(LockProvider provider) implements BeanPostProcessor {
	}

	@AutoConfiguration
	@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE - 1)
	static class OtherStarter {

		@Bean
		@ConditionalOnMissingBean
		LockProvider otherProvider(List<DataSource> sources, Optional<DataSource> source) {
			return (configuration) -> Optional.empty();
		}

		@Bean
		@ConditionalOnMissingBean
		DefaultLockRegistry otherRegistry() {
			return new DefaultLockRegistry();
		}

	}

}
