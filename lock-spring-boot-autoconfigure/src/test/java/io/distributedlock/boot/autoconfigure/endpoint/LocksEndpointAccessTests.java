package io.distributedlock.boot.autoconfigure.endpoint;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import io.distributedlock.LockKey;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.actuate.autoconfigure.management.ThreadDumpEndpointAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.health.autoconfigure.actuate.endpoint.AvailabilityProbesAutoConfiguration;
import org.springframework.boot.health.autoconfigure.actuate.endpoint.HealthEndpointAutoConfiguration;
import org.springframework.boot.health.autoconfigure.registry.HealthContributorRegistryAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.export.prometheus.PrometheusMetricsExportAutoConfiguration;
import org.springframework.boot.security.autoconfigure.SecurityAutoConfiguration;
import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.boot.security.autoconfigure.web.servlet.SecurityFilterAutoConfiguration;
import org.springframework.boot.security.autoconfigure.web.servlet.ServletWebSecurityAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Who may do what, by configuration.
 */
@Tag("gate")
class LocksEndpointAccessTests {

	@ParameterizedTest(name = "access {0}, at most {1}: GET {2}, DELETE {3}")
	@CsvSource({ ",, 200, 405", "none,, 404, 404", "read-only,, 200, 405", "unrestricted,, 200, 200",
			"unrestricted, read-only, 200, 405", "unrestricted, none, 404, 404" })
	void accessDecides(String access, String most, int get, int delete) throws Exception {
		try (EndpointApplication application = EndpointApplication.start(EndpointApplication.EXPOSED,
				(access != null) ? "management.endpoint.locks.access=" + access : "unused=1",
				(most != null) ? "management.endpoints.access.max-permitted=" + most : "unused=2")) {
			application.locks().heldElsewhere(LockKey.of("stock", 42));
			assertThat(application.get("/actuator/locks").statusCode()).isEqualTo(get);
			assertThat(application.get("/actuator/locks/stock/42").statusCode()).isEqualTo(get);
			assertThat(application.delete("/actuator/locks/stock/42?token=15").statusCode()).isEqualTo(delete);
			assertThat(application.locks().stored.isEmpty()).isEqualTo(delete == 200);
		}
	}

	@ParameterizedTest(name = "{0}, access {1}: DELETE {2}")
	@CsvSource({ "management.endpoints.access.default=unrestricted,, 405",
			"management.endpoints.enabled-by-default=true,, 405", "management.endpoint.locks.enabled=true,, 405",
			"management.endpoints.access.default=read-only, unrestricted, 200" })
	void onlyItsOwnAccessPermitsTheRelease(String ofOthers, String access, int delete) throws Exception {
		try (EndpointApplication application = EndpointApplication.start(EndpointApplication.EXPOSED, ofOthers,
				(access != null) ? "management.endpoint.locks.access=" + access : "unused=1")) {
			application.locks().heldElsewhere(LockKey.of("stock", 42));
			assertThat(application.get("/actuator/locks/stock/42").statusCode()).isEqualTo(200);
			assertThat(application.delete("/actuator/locks/stock/42?token=15").statusCode()).isEqualTo(delete);
			assertThat(application.locks().stored.isEmpty()).isEqualTo(delete == 200);
		}
	}

	@Test
	void itIsNotOnTheWebUnlessExposed() throws Exception {
		try (EndpointApplication application = EndpointApplication.start(EndpointApplication.UNRESTRICTED)) {
			assertThat(application.get("/actuator/locks").statusCode()).isEqualTo(404);
			assertThat(application.delete("/actuator/locks/stock/42?token=15").statusCode()).isEqualTo(404);
		}
	}

	@ParameterizedTest(name = "{0}: GET {1}, DELETE {2}")
	@CsvSource({ ", 401, 401", "viewer, 403, 403", "operator, 200, 200" })
	@Tag("long")
	void rolesDecideUnderSpringSecurityAndTheAuditNamesTheUser(String user, int get, int delete) throws Exception {
		try (EndpointApplication application = EndpointApplication.start(
				List.of(EndpointApplication.Application.class, Secured.class), EndpointApplication.EXPOSED,
				EndpointApplication.UNRESTRICTED)) {
			application.locks().heldElsewhere(LockKey.of("stock", 42));
			assertThat(application.send("GET", "/actuator/locks", user).statusCode()).isEqualTo(get);
			assertThat(application.send("DELETE", "/actuator/locks/stock/42?token=15", user).statusCode())
				.isEqualTo(delete);
			assertThat(application.locks().stored.isEmpty()).isEqualTo(delete == 200);
			assertThat(application.audits()).filteredOn((audit) -> audit.getType().equals(LocksEndpoint.AUDIT_TYPE))
				.hasSize((delete == 200) ? 1 : 0)
				.allSatisfy((audit) -> assertThat(audit.getPrincipal()).isEqualTo("operator"));
		}
	}

	@Test
	void everyRouteRequiresTheRole() throws Exception {
		try (EndpointApplication application = EndpointApplication.start(
				List.of(EndpointApplication.Application.class, Secured.class), EndpointApplication.EXPOSED,
				EndpointApplication.UNRESTRICTED)) {
			application.locks().heldElsewhere(LockKey.of("stock", 42));
			for (String route : List.of("GET ", "HEAD ", "GET ?id=stock:42", "GET /stock/42", "GET /stock?key=42",
					"GET /advice", "GET /index.html", "DELETE ?id=stock:42&period=1", "DELETE /stock/42?period=1",
					"DELETE ?id=stock:42&token=15", "DELETE /stock/42?token=15")) {
				String[] request = route.replace(" ", " /actuator/locks").split(" ");
				assertThat(application.send(request[0], request[1], "viewer").statusCode()).as(route).isEqualTo(403);
				assertThat(application.send(request[0], request[1], "operator").statusCode()).as(route)
					.isNotIn(401, 403, 405);
			}
		}
	}

	@Test
	void probesAndScrapesNeedNoLogin() throws Exception {
		try (EndpointApplication application = EndpointApplication.start(
				List.of(EndpointApplication.Application.class, Secured.class, Monitored.class),
				EndpointApplication.EXPOSED + ",health,prometheus,threaddump",
				"management.endpoint.health.probes.enabled=true")) {
			assertThat(application.get("/actuator/health/readiness").statusCode()).isEqualTo(200);
			assertThat(application.get("/actuator/prometheus").statusCode()).isEqualTo(200);
			assertThat(application.get("/actuator/locks").statusCode()).isEqualTo(401);
			assertThat(application.send("GET", "/actuator/threaddump", "viewer").statusCode()).isEqualTo(403);
			assertThat(application.send("GET", "/actuator/threaddump", "operator").statusCode()).isEqualTo(200);
		}
	}

	@Test
	void filterChainIsThatOfTheManual() throws Exception {
		String page = Files.readString(Path.of("../docs/reference/operations.md"));
		int start = page.indexOf("SecurityFilterChain security(");
		assertThat(Path.of("src/test/java", getClass().getName().replace('.', '/') + ".java")).content()
			.containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)).replaceAll("//.*", ""));
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ ApplicationAvailabilityAutoConfiguration.class,
			AvailabilityProbesAutoConfiguration.class, HealthContributorRegistryAutoConfiguration.class,
			HealthEndpointAutoConfiguration.class, MetricsAutoConfiguration.class,
			PrometheusMetricsExportAutoConfiguration.class, ThreadDumpEndpointAutoConfiguration.class })
	static class Monitored {

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SecurityAutoConfiguration.class, ServletWebSecurityAutoConfiguration.class,
			SecurityFilterAutoConfiguration.class })
	static class Secured {

		@Bean
		SecurityFilterChain security(HttpSecurity http) throws Exception {
			return http
				.authorizeHttpRequests(
						(requests) -> requests.requestMatchers(EndpointRequest.to("health", "prometheus"))
							.permitAll()
							.requestMatchers(EndpointRequest.to("locks", "threaddump"))
							.hasRole("OPERATOR")
							.anyRequest()
							.authenticated())
				.csrf((csrf) -> csrf.ignoringRequestMatchers(EndpointRequest.to("locks")))
				.httpBasic(Customizer.withDefaults())
				.build();
		}

		@Bean
		UserDetailsService users() {
			return new InMemoryUserDetailsManager(
					User.withUsername("viewer").password("{noop}password").roles("VIEWER").build(),
					User.withUsername("operator").password("{noop}password").roles("OPERATOR").build());
		}

	}

}
