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

import javax.sql.DataSource;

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
import org.springframework.core.OverridingClassLoader;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/**
 * Tests the choice of a provider, and its warning, with the auto-configurations that
 * {@link EnableAutoConfiguration} selects and filters.
 */
@Tag("gate")
@ExtendWith(OutputCaptureExtension.class)
class OtherStarterTests {

	private static final String IMPORTS = "META-INF/spring/" + AutoConfiguration.class.getName() + ".imports";

	private static final String OURS = "io.distributedlock.boot.autoconfigure.";

	@TempDir
	Path folder;

	@ParameterizedTest
	@CsvSource({ "Importer, Provider, importedProvider", "SwitchedOff, SwitchedOff, distributedLockProvider",
			"WithoutClient, WithoutClient, distributedLockProvider", "Inheritor, Inheritor, distributedLockProvider",
			"Selecting, Provider, distributedLockProvider", "PrimaryDefault, PrimaryDefault, primaryProvider",
			"GuardedImporter, PrimaryProvider, guardedProvider" })
	void oneWarningNamesTheStarterAndTheBeanInUse(String starter, String named, String bean, CapturedOutput output)
			throws IOException {
		application(starter)
			.run((context) -> assertThat(context).getBeanNames(LockProvider.class).containsExactly(bean));
		assertThat(warnings(output)).singleElement()
			.asString()
			.contains("WARN", "Starters$" + named, "in use is '" + bean + "'", "declare a DistributedLockProvider bean",
					"distributed-lock.shedlock.enabled=false");
	}

	@ParameterizedTest
	@ValueSource(strings = { "Importer", "SwitchedOff", "Selecting" })
	void bothRemediesSelectTheirBeanAndEndTheWarning(String starter, CapturedOutput output) throws IOException {
		ApplicationContextRunner application = application(starter).withPropertyValues("other.enabled=true");
		application.withUserConfiguration(ChosenAdapter.class)
			.run((context) -> assertThat(context.getBean(LockProvider.class))
				.isInstanceOf(DistributedLockProvider.class));
		application.withPropertyValues("distributed-lock.shedlock.enabled=false")
			.run((context) -> assertThat(context.getBean(LockProvider.class))
				.isNotInstanceOf(DistributedLockProvider.class));
		assertThat(warnings(output)).isEmpty();
	}

	@Test
	void providerOfTheApplicationOrItsParentEndsTheWarning(CapturedOutput output) throws IOException {
		ApplicationContextRunner application = application("Importer");
		LockProvider provider = (configuration) -> Optional.empty();
		application.withBean(LockProvider.class, () -> provider).run((context) -> assertThat(context).hasNotFailed());
		new ApplicationContextRunner().withBean(LockProvider.class, () -> provider)
			.run((parent) -> application.withParent(parent).run((context) -> assertThat(context).hasNotFailed()));
		assertThat(warnings(output)).isEmpty();
	}

	@Test
	void starterThatOnlyUsesTheAdaptersCausesNoWarning(CapturedOutput output) throws IOException {
		application("Consumer").run((context) -> assertThat(context).hasBean("job"));
		assertThat(warnings(output)).isEmpty();
	}

	@Test
	void defaultThatFindsTwoDataSourcesIsReplacedAfterAWarning(CapturedOutput output) throws IOException {
		application("Defaults").withBean("orders", DataSource.class, DriverManagerDataSource::new)
			.withBean("reports", DataSource.class, DriverManagerDataSource::new)
			.run((context) -> assertThat(context).getBean(LockProvider.class)
				.isInstanceOf(DistributedLockProvider.class));
		assertThat(output).containsSubsequence("Defaults also declares a LockProvider", "'databaseProvider', unless",
				"replaces the bean 'databaseProvider'");
	}

	@Test
	void warningPrecedesTheFailureOfADefault(CapturedOutput output) throws IOException {
		application("Broken").run((context) -> assertThat(context).hasFailed());
		assertThat(warnings(output)).singleElement().asString().contains("'brokenProvider'");
	}

	@Test
	void primaryDecoratorReceivesTheAdapter() throws IOException {
		application("Decorator", "Consumer").run((context) -> assertThat(context).hasBean("job")
			.getBeanNames(LockProvider.class)
			.containsExactlyInAnyOrder("distributedLockProvider", "meteredProvider"));
	}

	@Test
	void adapterReplacesARegistryThatLocksNothing(CapturedOutput output) throws IOException {
		application("PassThru").run((context) -> assertThat(context).getBean(LockRegistry.class)
			.isInstanceOf(DistributedLockRegistry.class));
		assertThat(warnings(output)).singleElement().asString().contains("distributed-lock.integration.enabled=false");
	}

	@Test
	void conditionsMayNameAnAbsentClass() throws IOException {
		application("AbsentCondition").run((context) -> assertThat(context).hasBean("unrelated")
			.getBean(LockProvider.class)
			.isInstanceOf(DistributedLockProvider.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "shedlock.enabled=true", "locks.shedlock.store=memory" })
	void applicationWithAMockedInspectorStarts(String setting) throws IOException {
		application().withPropertyValues("distributed-lock." + setting)
			.withBean(LockInspector.class, () -> mock(LockInspector.class), (definition) -> definition.setPrimary(true))
			.run((context) -> assertThat(context).hasSingleBean(LockProvider.class));
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.contains("also declares")).toList();
	}

	private ApplicationContextRunner application(String... starters) throws IOException {
		Stream<String> ours = Stream.of("DistributedLockAutoConfiguration", "DistributedLockAspectAutoConfiguration",
				"memory.MemoryLockStoreAutoConfiguration", "shedlock.ShedLockAutoConfiguration",
				"integration.IntegrationLockAutoConfiguration", "adapter.AdapterOrder$ShedLockOrderAutoConfiguration",
				"adapter.AdapterOrder$IntegrationOrderAutoConfiguration")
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

	static class ChosenAdapter {

		@Bean
		@Primary
		DistributedLockProvider chosenProvider(LockTemplate locks) {
			return new DistributedLockProvider(locks);
		}

	}

	/** Replaces the list of auto-configurations, and hides {@link Starters.Absent}. */
	private static final class StarterLoader extends OverridingClassLoader {

		private final URL imports;

		StarterLoader(URL imports) {
			super(Starters.class.getClassLoader());
			this.imports = imports;
		}

		@Override
		public Enumeration<URL> getResources(String name) throws IOException {
			return name.equals(IMPORTS) ? Collections.enumeration(List.of(this.imports)) : super.getResources(name);
		}

		@Override
		protected boolean isEligibleForOverriding(String name) {
			return name.startsWith(Starters.class.getName());
		}

		@Override
		protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
			if (name.equals(Starters.Absent.class.getName())) {
				throw new ClassNotFoundException(name);
			}
			return super.loadClass(name, resolve);
		}

	}

}
