package io.distributedlock.boot.autoconfigure.audit;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import javax.tools.ToolProvider;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.async.CallerTenant.Propagation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.task.TaskDecorator;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests which values of the caller reach a locked method that returns a future.
 */
class FutureContextTests {

	private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	private static final ThreadLocal<String> TRACE = new ThreadLocal<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(Reports.class)
		.withBean("tracing", TaskDecorator.class, () -> copying(TRACE));

	@AfterEach
	void clear() {
		TENANT.remove();
		TRACE.remove();
		SecurityContextHolder.clearContext();
	}

	@Test
	void decoratorWithAnotherNameDoesNotSatisfyTheAudit() {
		this.runner.run((context) -> assertThat(AuditedApplications.errors(context))
			.contains("@Bean(defaultCandidate = false) TaskDecorator lockTaskDecorator()"));
	}

	@Test
	void methodReceivesTheValuesOfAllDecoratorsAndTheUser() {
		this.runner.withUserConfiguration(Remedy.class).run((context) -> {
			Reports reports = context.getBean(Reports.class);
			TENANT.set("red");
			TRACE.set("t1");
			SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", ""));
			assertThat(reports.caller().join()).containsExactly("red", "t1", "ann");
			clear();
			assertThat(reports.caller().join()).containsOnlyNulls();
		});
	}

	@Test
	void remedyLeavesTheDecoratorOfOtherExecutorsUnique() {
		this.runner.withUserConfiguration(Remedy.class)
			.withBean(OtherExecutor.class)
			.run((context) -> assertThat(context.getBean(OtherExecutor.class).decorators().getIfUnique())
				.isSameAs(context.getBean("tracing")));
	}

	@Test
	@Tag("all")
	@SuppressWarnings("unchecked")
	void beanOfTheManualCopiesAScopedValue(@TempDir Path directory) throws Exception {
		String bean = Files.readString(Path.of("../docs/reference/methods.md"))
			.replaceAll("(?s).*(@Bean\\(defaultCandidate.*?)```.*", "$1");
		try (URLClassLoader loader = compile(directory, "ScopedValue<String> TENANT = ScopedValue.newInstance();",
				bean)) {
			Class<?> configuration = loader.loadClass("Propagation");
			ScopedValue<String> tenant = (ScopedValue<String>) configuration.getField("TENANT").get(null);
			this.runner.withClassLoader(loader).withUserConfiguration(configuration).run((context) -> {
				Supplier<String> read = () -> context.getBean(Reports.class).read(() -> tenant.orElse("none")).join();
				assertThat(ScopedValue.where(tenant, "red").call(read::get)).isEqualTo("red");
				assertThat(read.get()).isEqualTo("none");
			});
		}
	}

	@Test
	@Tag("all")
	@SuppressWarnings("unchecked")
	void beanOfTheMessageCopiesAThreadLocal(@TempDir Path directory) throws Exception {
		try (URLClassLoader loader = compile(directory, "ThreadLocal<String> TENANT = new ThreadLocal<>();",
				Propagation.DECORATOR)) {
			Class<?> configuration = loader.loadClass("Propagation");
			ThreadLocal<String> tenant = (ThreadLocal<String>) configuration.getField("TENANT").get(null);
			tenant.set("red");
			this.runner.withClassLoader(loader)
				.withUserConfiguration(configuration)
				.run((context) -> assertThat(context.getBean(Reports.class).read(tenant::get).join()).isEqualTo("red"));
			tenant.remove();
		}
	}

	private static URLClassLoader compile(Path directory, String field, String bean) throws IOException {
		Path source = Files.writeString(directory.resolve("Propagation.java"),
				"import " + Bean.class.getName() + "; import " + TaskDecorator.class.getName()
						+ "; public class Propagation { public static final " + field + bean + " }");
		assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
			.isZero();
		return new URLClassLoader(new URL[] { directory.toUri().toURL() }, FutureContextTests.class.getClassLoader());
	}

	private static TaskDecorator copying(ThreadLocal<String> variable) {
		return (task) -> {
			String value = variable.get();
			return () -> {
				variable.set(value);
				try {
					task.run();
				}
				finally {
					variable.remove();
				}
			};
		};
	}

	record OtherExecutor(ObjectProvider<TaskDecorator> decorators) {
	}

	@Configuration(proxyBeanMethods = false)
	static class Remedy {

		@Bean(defaultCandidate = false)
		TaskDecorator lockTaskDecorator() {
			return copying(TENANT);
		}

	}

	static class Reports {

		@DistributedLock(name = "report")
		public CompletableFuture<String> read(Supplier<String> value) {
			return CompletableFuture.completedFuture(value.get());
		}

		@DistributedLock(name = "report")
		public CompletableFuture<List<String>> caller() {
			Authentication user = SecurityContextHolder.getContext().getAuthentication();
			return CompletableFuture
				.completedFuture(Arrays.asList(TENANT.get(), TRACE.get(), (user != null) ? user.getName() : null));
		}

	}

}
