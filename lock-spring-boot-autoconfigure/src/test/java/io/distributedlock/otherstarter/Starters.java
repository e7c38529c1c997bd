package io.distributedlock.otherstarter;

import java.util.Optional;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.LockProvider;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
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

	static class Provider {

		@Bean
		@ConditionalOnMissingBean
		LockProvider importedProvider() {
			return (configuration) -> Optional.empty();
		}

	}

}
