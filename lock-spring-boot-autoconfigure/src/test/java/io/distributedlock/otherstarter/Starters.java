package io.distributedlock.otherstarter;

import java.util.Optional;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.PassThruLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Auto-configurations whose names sort after those of this library.
 */
public final class Starters {

	private Starters() {
	}

	@AutoConfiguration
	public static class Consumer {

		@Bean
		@ConditionalOnBean({ LockProvider.class, LockRegistry.class })
		Object job() {
			return new Object();
		}

	}

	@AutoConfiguration
	@Import(Provider.class)
	public static class Importer {

	}

	@AutoConfiguration
	public static class Defaults {

		@Bean
		@ConditionalOnMissingBean
		LockProvider databaseProvider(DataSource source) {
			return (configuration) -> Optional.empty();
		}

		@Bean
		@ConditionalOnMissingBean(LockRegistry.class)
		LockRegistry<?> localRegistry() {
			return new DefaultLockRegistry();
		}

	}

	@AutoConfiguration
	public static class Local {

		@Bean
		@ConditionalOnMissingBean(LockRegistry.class)
		DefaultLockRegistry declaredRegistry() {
			return new DefaultLockRegistry();
		}

	}

	@AutoConfiguration(
			beforeName = "io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration")
	public static class Earlier {

		@Bean
		@ConditionalOnMissingBean(LockRegistry.class)
		LockRegistry<?> earlierRegistry() {
			return new DefaultLockRegistry();
		}

	}

	@AutoConfiguration
	public static class Named {

		@Bean
		@ConditionalOnMissingBean(name = "aggregatorRegistry")
		LockRegistry<?> aggregatorRegistry() {
			return new DefaultLockRegistry();
		}

	}

	@AutoConfiguration
	public static class Indirect {

		@Bean
		@Lazy
		JdbcTemplate lockTable(DataSource source) {
			return new JdbcTemplate(source);
		}

		@Bean
		@ConditionalOnMissingBean
		LockProvider tableProvider(JdbcTemplate table) {
			return (configuration) -> Optional.empty();
		}

	}

	@AutoConfiguration
	public static class SwitchedOff {

		@Bean
		@ConditionalOnProperty("other.enabled")
		LockProvider optionalProvider() {
			return (configuration) -> Optional.empty();
		}

	}

	@AutoConfiguration
	@ConditionalOnClass(name = "com.example.AbsentClient")
	public static class WithoutClient extends Provider {

	}

	@AutoConfiguration
	public static class Inheritor extends Provider {

	}

	@AutoConfiguration
	@Import(Selector.class)
	public static class Selecting {

	}

	@AutoConfiguration
	public static class Broken {

		@Bean
		@ConditionalOnMissingBean
		LockProvider brokenProvider() {
			throw new IllegalStateException("The provider has no server");
		}

	}

	@AutoConfiguration
	public static class Decorator {

		@Bean
		@Primary
		LockProvider meteredProvider(ExtensibleLockProvider delegate) {
			return delegate::lock;
		}

	}

	@AutoConfiguration
	public static class PrimaryDefault {

		@Bean
		@Primary
		@ConditionalOnMissingBean
		LockProvider primaryProvider() {
			return (configuration) -> Optional.empty();
		}

	}

	@AutoConfiguration
	public static class PassThru {

		@Bean
		@ConditionalOnMissingBean(LockRegistry.class)
		LockRegistry<?> passThruRegistry() {
			return new PassThruLockRegistry();
		}

	}

	/** The tests load this class without {@link Absent}. */
	@AutoConfiguration
	public static class AbsentCondition {

		@Bean
		@ConditionalOnMissingBean(Absent.class)
		public String unrelated() {
			return "unrelated";
		}

		@Bean
		@ConditionalOnMissingBean({ LockProvider.class, Absent.class })
		public LockProvider databaseProvider(DataSource source) {
			throw new IllegalStateException("No test has a data source");
		}

	}

	public static class Absent {

	}

	static class Selector implements ImportSelector {

		@Override
		public String[] selectImports(AnnotationMetadata metadata) {
			return new String[] { Provider.class.getName() };
		}

	}

	@AutoConfiguration
	@ConditionalOnMissingBean(LockProvider.class)
	@Import(PrimaryProvider.class)
	public static class GuardedImporter {

	}

	static class PrimaryProvider {

		@Bean
		@Primary
		LockProvider guardedProvider() {
			return (configuration) -> Optional.empty();
		}

	}

	static class Provider {

		@Bean
		@ConditionalOnMissingBean
		LockProvider importedProvider() {
			return (configuration) -> Optional.empty();
		}

	}

}
