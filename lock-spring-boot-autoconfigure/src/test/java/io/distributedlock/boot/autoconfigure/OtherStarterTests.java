package io.distributedlock.boot.autoconfigure;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockTemplate;
import io.distributedlock.otherstarter.Starters;
import io.distributedlock.spring.integration.DistributedLockRegistry;
import io.distributedlock.spring.shedlock.DistributedLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests the choice between an adapter and the bean of another starter, with the
 * auto-configurations that {@link EnableAutoConfiguration} selects and filters.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class OtherStarterTests {

	private static final String IMPORTS = "META-INF/spring/" + AutoConfiguration.class.getName() + ".imports";

	private static final String OURS = "io.distributedlock.boot.autoconfigure.";

	@TempDir
	Path folder;

	@ParameterizedTest
	@CsvSource({ "Importer, Provider, shedlock", "Inheritor, Provider, shedlock", "Selecting, Provider, shedlock",
			"PrimaryDefault, PrimaryDefault, shedlock", "GuardedImporter, GuardedImporter, shedlock",
			"Unconditional, Unconditional, shedlock", "Local, Local, integration", "Earlier, Earlier, integration" })
	void secondOfferFailsStartupUntilTheApplicationHasChosen(String starter, String named, String adapter)
			throws IOException {
		Class<?> type = adapter.equals("shedlock") ? LockProvider.class : LockRegistry.class;
		ApplicationContextRunner application = application(starter);
		application.withPropertyValues("distributed-lock." + adapter + ".name=jobs")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Starters$" + named, "distributed-lock." + adapter + ".enabled=false",
						"new Distributed" + type.getSimpleName() + "(locks, \"jobs\")"));
		application.withUserConfiguration(ChosenAdapters.class)
			.run((context) -> assertThat(context.getBean(type))
				.isSameAs(context.getBean("chosen" + type.getSimpleName())));
		application.withPropertyValues("distributed-lock." + adapter + ".enabled=false")
			.run((context) -> assertThat(context.getBean(type)).isNotInstanceOfAny(DistributedLockProvider.class,
					DistributedLockRegistry.class));
	}

	@Test
	void providerOfTheApplicationOrItsParentIsAChoice() throws IOException {
		ApplicationContextRunner application = application("Importer");
		LockProvider provider = (configuration) -> Optional.empty();
		application.withBean(LockProvider.class, () -> provider)
			.run((context) -> assertThat(context).getBean(LockProvider.class).isSameAs(provider));
		new ApplicationContextRunner().withBean(LockProvider.class, () -> provider)
			.run((parent) -> application.withParent(parent).run((context) -> assertThat(context).hasNotFailed()));
	}

	@Test
	void inactiveStartersLeaveTheAdaptersInUse(CapturedOutput output) throws IOException {
		application("SwitchedOff", "WithoutClient")
			.withPropertyValues("distributed-lock.cache.enabled=true", "distributed-lock.shedlock.name=jobs")
			.run((context) -> assertThat(context).hasSingleBean(LockProvider.class).hasSingleBean(LockRegistry.class));
		assertThat(output).contains("ShedLock's LockProvider uses the lock store 'memory' and the lock name 'jobs'",
				"Spring Integration's LockRegistry uses the lock store 'memory'",
				"Cache locking uses the lock store 'memory'");
	}

	@Test
	void startersMayUseDecorateOrAccompanyTheAdapters() throws IOException {
		application("Decorator", "Consumer", "Named").run((context) -> assertThat(context).hasBean("job")
			.hasBean("distributedLockProvider")
			.hasBean("meteredProvider")
			.hasBean("distributedLockRegistry")
			.hasBean("aggregatorRegistry"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "shedlock.enabled=true", "locks.shedlock.store=memory" })
	void applicationWithAMockedInspectorStarts(String setting) throws IOException {
		LockInspector inspector = mock(LockInspector.class);
		given(inspector.stores()).willReturn(List.of("memory"));
		application().withPropertyValues("distributed-lock." + setting)
			.withBean(LockInspector.class, () -> inspector, (definition) -> definition.setPrimary(true))
			.run((context) -> assertThat(context).hasSingleBean(LockProvider.class));
	}

	private ApplicationContextRunner application(String... starters) throws IOException {
		Stream<String> ours = Stream
			.of("DistributedLockAutoConfiguration", "DistributedLockAspectAutoConfiguration",
					"memory.MemoryLockStoreAutoConfiguration", "shedlock.ShedLockAutoConfiguration",
					"integration.IntegrationLockAutoConfiguration", "cache.CacheLockAutoConfiguration")
			.map(OURS::concat);
		Path imports = Files.write(this.folder.resolve("imports"),
				Stream.concat(ours, Stream.of(starters).map((name) -> Starters.class.getName() + "$" + name)).toList());
		return new ApplicationContextRunner().withClassLoader(new StarterLoader(imports.toUri().toURL()))
			.withUserConfiguration(Application.class)
			.withPropertyValues("distributed-lock.store=memory");
	}

	@EnableAutoConfiguration
	static class Application {

	}

	static class ChosenAdapters {

		@Bean
		@Primary
		DistributedLockProvider chosenLockProvider(LockTemplate locks) {
			return new DistributedLockProvider(locks, "shedlock");
		}

		@Bean
		DistributedLockRegistry chosenLockRegistry(LockTemplate locks) {
			return new DistributedLockRegistry(locks, "integration");
		}

	}

	/** Replaces the list of auto-configurations. */
	private static final class StarterLoader extends ClassLoader {

		private final URL imports;

		StarterLoader(URL imports) {
			super(Starters.class.getClassLoader());
			this.imports = imports;
		}

		@Override
		public Enumeration<URL> getResources(String name) throws IOException {
			return name.equals(IMPORTS) ? Collections.enumeration(List.of(this.imports)) : super.getResources(name);
		}

	}

}
