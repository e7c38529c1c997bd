package io.distributedlock.otherstarter;

import java.util.Optional;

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
import org.springframework.context.annotation.Primary;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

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
	public static class Unconditional {

		@Bean
		LockProvider fixedProvider() {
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
