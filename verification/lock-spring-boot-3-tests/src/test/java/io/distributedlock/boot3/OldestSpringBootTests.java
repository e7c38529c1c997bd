package io.distributedlock.boot3;

import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;

import javax.management.ObjectName;
import javax.management.ReflectionException;
import javax.sql.DataSource;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.jdbc.LockDataSource;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetailsAutoConfiguration;
import io.distributedlock.spring.cache.LockingCaches;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.data.jpa.JpaRepositoriesAutoConfiguration;
import org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Features that depend on the version of Spring Boot, on the oldest supported one.
 */
@Tag("gate")
class OldestSpringBootTests {

	private final WebApplicationContextRunner runner = new WebApplicationContextRunner()
		.withUserConfiguration(Application.class);

	@Test
	void forceReleaseIsRejectedByDefault() throws Exception {
		try (ConfigurableApplicationContext context = start("--spring.jmx.enabled=true")) {
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (Lease lease = locks.acquire(LockRequest.of("stock", "42"))) {
				assertThat(delete(context, "/stock/42?token=" + lease.fencingToken())).isEqualTo(405);
				assertThat(delete(context, "?id=stock:42&token=" + lease.fencingToken())).isEqualTo(405);
				assertThatException()
					.isThrownBy(() -> ManagementFactory.getPlatformMBeanServer()
						.invoke(new ObjectName("org.springframework.boot:type=Endpoint,name=Locks"), "forceRelease",
								new Object[] { "stock", "42", lease.fencingToken(), null, null }, new String[0]))
					.isInstanceOf(ReflectionException.class);
				assertThat(locks.current(LockRequest.of("stock", "42"))).isPresent();
				lease.assertHeld();
			}
		}
	}

	@Test
	@Tag("long")
	void forceReleaseWorksIfAccessIsUnrestricted() throws Exception {
		try (ConfigurableApplicationContext context = start("--management.endpoint.locks.access=unrestricted")) {
			Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "42"));
			assertThat(delete(context, "/stock/42?token=" + lease.fencingToken())).isEqualTo(200);
			assertThat(lease.release()).isFalse();
		}
	}

	@Test
	@Tag("long")
	void incidentPageFindsATypedKeyAndAPastedId() throws Exception {
		try (ConfigurableApplicationContext context = start("--spring.jmx.enabled=false");
				Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "a:50%"))) {
			String page = "http://127.0.0.1:" + context.getEnvironment().getRequiredProperty("local.server.port")
					+ "/actuator/locks/index.html?";
			for (String query : List.of("name=stock&key=a%3A50%25", "id=" + lease.key().id())) {
				try (InputStream body = URI.create(page + query).toURL().openStream()) {
					assertThat(body).asString(StandardCharsets.UTF_8)
						.contains("Lookup of stock:a:50%", "The lock is held");
				}
			}
		}
	}

	@Test
	@Tag("long")
	void disabledFeaturesCreateNoBeans() {
		this.runner
			.withPropertyValues("distributed-lock.store=memory", "distributed-lock.shedlock.enabled=false",
					"distributed-lock.integration.enabled=false", "distributed-lock.problem-details.enabled=false")
			.run((context) -> assertThat(context).hasSingleBean(LockTemplate.class)
				.doesNotHaveBean(LockProvider.class)
				.doesNotHaveBean(LockRegistry.class)
				.doesNotHaveBean(LockingCaches.class)
				.doesNotHaveBean(LockProblemDetailsAutoConfiguration.class));
	}

	@Test
	@Tag("long")
	void remedyForADedicatedDataSourceWorks() {
		WebApplicationContextRunner jdbc = this.runner.withPropertyValues("distributed-lock.redis.enabled=false",
				"spring.datasource.url=jdbc:h2:mem:orders", "distributed-lock.jdbc.initialize-schema=always");
		jdbc.withUserConfiguration(LockDatabase.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("@Bean(defaultCandidate = false) @LockDataSource"));
		jdbc.withUserConfiguration(DedicatedLockDatabase.class).run((context) -> {
			assertThat(context.getBean(LockTemplate.class).execute(LockRequest.of("stock"), Lease::isHeld)).isTrue();
			assertThat(lockTables(context.getBean(JdbcTemplate.class))).isZero();
			assertThat(lockTables(new JdbcTemplate(context.getBean("lockDataSource", DataSource.class)))).isPositive();
		});
	}

	private static Integer lockTables(JdbcTemplate database) {
		return database.queryForObject("SELECT COUNT(*) FROM information_schema.tables"
				+ " WHERE table_schema = 'PUBLIC' AND table_name LIKE '%LOCK%'", Integer.class);
	}

	private static ConfigurableApplicationContext start(String argument) {
		return SpringApplication.run(Application.class, "--distributed-lock.store=memory",
				"--management.endpoints.jmx.exposure.include=locks", argument);
	}

	private static int delete(ConfigurableApplicationContext context, String request) throws Exception {
		String port = context.getEnvironment().getRequiredProperty("local.server.port");
		URI uri = URI.create("http://127.0.0.1:" + port + "/actuator/locks" + request);
		return HttpClient.newHttpClient()
			.send(HttpRequest.newBuilder(uri).DELETE().build(), HttpResponse.BodyHandlers.discarding())
			.statusCode();
	}

	@EnableAutoConfiguration(exclude = { HibernateJpaAutoConfiguration.class, JpaRepositoriesAutoConfiguration.class })
	static class Application {

	}

	static class LockDatabase {

		@Bean
		@LockDataSource
		DataSource lockDataSource() {
			return DataSourceBuilder.create().url("jdbc:h2:mem:locks").build();
		}

	}

	static class DedicatedLockDatabase {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource lockDataSource() {
			return DataSourceBuilder.create().url("jdbc:h2:mem:locks").build();
		}

	}

}
