package io.distributedlock.boot.autoconfigure.submit;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetailsAutoConfiguration;
import io.distributedlock.spring.key.LockUserResolver;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.www.BasicAuthenticationFilter;
import org.springframework.web.bind.annotation.PostMapping;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Sends two requests over HTTP for each kind of principal, each kind of argument, and
 * each difference between the requests. A duplicate must run once, and any other pair
 * twice.
 */
@Tag("all")
class DoubleSubmitMatrixTests {

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private static final AtomicLong USERS = new AtomicLong(1000);

	private static ConfigurableApplicationContext standard;

	private static ConfigurableApplicationContext withResolver;

	@BeforeAll
	static void start() {
		standard = application().run();
		withResolver = application()
			.initializers((GenericApplicationContext context) -> context.registerBean(LockUserResolver.class,
					() -> DoubleSubmitMatrixTests::resolveUser))
			.run();
	}

	private static SpringApplicationBuilder application() {
		return new SpringApplicationBuilder(Application.class).web(WebApplicationType.SERVLET)
			.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
					"distributed-lock.store=memory", "distributed-lock.problem-details.enabled=true");
	}

	private static String resolveUser() {
		return "user-"
				+ ((Login.Opaque) SecurityContextHolder.getContext().getAuthentication().getPrincipal()).number();
	}

	@AfterAll
	static void stop() {
		standard.close();
		withResolver.close();
	}

	static Stream<Arguments> cells() {
		List<String> endpoints = Arrays.stream(Submissions.class.getMethods())
			.filter((method) -> method.isAnnotationPresent(PostMapping.class))
			.map((method) -> method.getName())
			.sorted()
			.toList();
		return Stream.of(Login.values())
			.flatMap((login) -> endpoints.stream()
				.flatMap((endpoint) -> Stream.of(Change.values())
					.map((change) -> Arguments.of(login, endpoint, change))));
	}

	@ParameterizedTest(name = "{0} {1} {2}")
	@MethodSource("cells")
	void onlyADuplicateIsRejected(Login login, String endpoint, Change change) throws Exception {
		long user = USERS.addAndGet(2);
		Submissions.Runs runs = context(login).getBean(Submissions.Runs.class);
		runs.reset();
		assertThat(post(login, endpoint, user, Change.NOTHING).statusCode()).as("first request").isEqualTo(200);
		boolean duplicate = change != Change.VALUE && change != Change.USER;
		assertThat(post(login, endpoint, user, change).statusCode()).as("second request")
			.isEqualTo(duplicate ? 409 : 200);
		assertThat(runs.reset()).isEqualTo(duplicate ? 1 : 2);
	}

	@Test
	void responseToADuplicateShowsThatTheFirstRequestHasCompleted() throws Exception {
		long user = USERS.addAndGet(2);
		post(Login.USER_NAME, "body", user, Change.NOTHING);
		assertThat(post(Login.USER_NAME, "body", user, Change.NOTHING).body())
			.contains("\"earlierCallCompleted\":true");
	}

	private static ConfigurableApplicationContext context(Login login) {
		return (login == Login.RESOLVED) ? withResolver : standard;
	}

	private static HttpResponse<String> post(Login login, String endpoint, long user, Change change) throws Exception {
		String value = (change == Change.VALUE) ? "b" : "a";
		String port = context(login).getEnvironment().getProperty("local.server.port");
		return HTTP
			.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + endpoint + "?value=" + value))
				.header("Login", login.name())
				.header("User", Long.toString((change == Change.USER) ? user + 1 : user))
				.header("Balance", (change == Change.BALANCE) ? "90" : "100")
				.header("X-Request-Id", (change == Change.TRACE_ID) ? UUID.randomUUID().toString() : "1")
				.header("Value", value)
				.header("Content-Type", "application/json")
				.POST(BodyPublishers.ofString("{\"value\":\"" + value + "\"}"))
				.build(), BodyHandlers.ofString());
	}

	/**
	 * What distinguishes the second request from the first.
	 */
	enum Change {

		NOTHING, BALANCE, TRACE_ID, VALUE, USER

	}

	@EnableWebSecurity
	@Import({ Submissions.class, Submissions.Runs.class })
	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
			AopAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
			DistributedLockAspectAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class })
	static class Application {

		@Bean
		SecurityFilterChain filters(HttpSecurity http) {
			Filter login = (request, response, chain) -> {
				HttpServletRequest headers = (HttpServletRequest) request;
				Object principal = Login.valueOf(headers.getHeader("Login"))
					.principal(headers.getIntHeader("User"), headers.getIntHeader("Balance"));
				SecurityContextHolder.getContext()
					.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(principal, null, List.of()));
				chain.doFilter(request, response);
			};
			return http.csrf((csrf) -> csrf.disable())
				.sessionManagement((sessions) -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
				.addFilterAt(login, BasicAuthenticationFilter.class)
				.build();
		}

	}

}
