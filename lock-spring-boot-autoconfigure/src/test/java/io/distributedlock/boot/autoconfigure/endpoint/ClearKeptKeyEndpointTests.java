package io.distributedlock.boot.autoconfigure.endpoint;

import java.lang.management.ManagementFactory;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

import javax.management.ObjectName;

import com.jayway.jsonpath.JsonPath;
import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.actuate.autoconfigure.endpoint.jmx.JmxEndpointAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.jmx.JmxAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for clearing a kept key through the endpoint.
 */
@Tag("all")
class ClearKeptKeyEndpointTests {

	private static final LockRequest JOB = LockRequest.of("report", 7)
		.withWaitTime(Duration.ZERO)
		.withKeepFor(Duration.ofHours(36));

	private static final String LOCK = "/actuator/locks?id=report:7";

	@Test
	@Tag("gate")
	void onlyThePeriodOfTheLookupClearsTheKey() throws Exception {
		try (EndpointApplication application = start(EndpointApplication.UNRESTRICTED)) {
			long token = application.bean(LockTemplate.class).execute(JOB, Lease::fencingToken);
			String period = period(application);
			HttpResponse<String> release = application.delete(LOCK + "&token=" + token);
			assertThat(release.statusCode()).isEqualTo(404);
			assertThat(release.body()).contains("stored.period");
			assertThat(application.delete(LOCK).statusCode()).isEqualTo(400);
			assertThat(application.delete(LOCK + "&token=1&period=" + period).statusCode()).isEqualTo(400);
			assertThat(application.delete(LOCK + "&period=" + period).statusCode()).isEqualTo(200);
			application.bean(LockTemplate.class).execute(JOB, Lease::fencingToken);
			assertThat(application.delete(LOCK + "&period=" + period).statusCode()).isEqualTo(409);
			assertThat(application.delete("/actuator/locks/report/7?period=" + period(application)).statusCode())
				.isEqualTo(200);
			assertThat(application.audits())
				.filteredOn((audit) -> audit.getType().equals(LocksEndpoint.CLEAR_AUDIT_TYPE))
				.extracting((audit) -> audit.getData().get("result"))
				.containsExactly("CLEARED", "PERIOD_MISMATCH", "CLEARED");
			assertThat(application.audits().get(1).getData()).containsEntry("lock", "report:7")
				.containsEntry("period", period);
		}
	}

	@Test
	void jmxClearsTheKey() throws Exception {
		try (EndpointApplication application = start(EndpointApplication.UNRESTRICTED, "spring.jmx.enabled=true",
				"management.endpoints.jmx.exposure.include=locks", "management.endpoints.jmx.domain=lock.clear")) {
			application.bean(LockTemplate.class).execute(JOB, Lease::fencingToken);
			Object[] arguments = { "report", List.of("7"), period(application), null, null };
			assertThat(ManagementFactory.getPlatformMBeanServer()
				.invoke(new ObjectName("lock.clear:type=Endpoint,name=Locks"), "clearKeptKey", arguments,
						new String[arguments.length]))
				.asString()
				.contains("CLEARED");
		}
	}

	@Test
	@Tag("gate")
	void clearingNeedsTheAccessOfAForceRelease() throws Exception {
		try (EndpointApplication application = start("management.endpoints.access.default=unrestricted")) {
			application.bean(LockTemplate.class).execute(JOB, Lease::fencingToken);
			assertThat(application.delete(LOCK + "&period=" + period(application)).statusCode()).isEqualTo(405);
			assertThat(application.bean(LockTemplate.class).tryAcquire(JOB)).isEmpty();
		}
	}

	@Test
	void storeThatCannotClearNamesTheAlternative() throws Exception {
		try (EndpointApplication application = EndpointApplication.start(EndpointApplication.EXPOSED,
				EndpointApplication.UNRESTRICTED)) {
			application.locks().heldElsewhere(LockKey.of("report", 7));
			HttpResponse<String> response = application.delete(LOCK + "&period=null");
			assertThat(response.statusCode()).isEqualTo(400);
			assertThat(response.body()).contains("UNSUPPORTED", "run number");
		}
	}

	@Test
	void pageNamesTheStoreOfARejection() throws Exception {
		try (EndpointApplication application = EndpointApplication.start(EndpointApplication.EXPOSED)) {
			application.bean(RecentRejections.class)
				.onRefused(JOB.key(), "etcd", new LockNotAcquiredException(JOB.key(), Reason.BUSY, Duration.ZERO, ""),
						Duration.ZERO);
			assertThat(application.get("/actuator/locks/index.html").body()).contains("in store etcd");
			application.locks().stores = List.of("etcd");
			assertThat(application.get("/actuator/locks/index.html").body()).doesNotContain("in store etcd");
		}
	}

	private static String period(EndpointApplication application) throws Exception {
		return JsonPath.read(application.get(LOCK).body(), "$.stored.period");
	}

	private static EndpointApplication start(String... properties) {
		return EndpointApplication.start(List.of(WithEngine.class),
				StringUtils.addStringToArray(properties, EndpointApplication.EXPOSED));
	}

	@Configuration(proxyBeanMethods = false)
	@Import(EndpointApplication.Web.class)
	@ImportAutoConfiguration({ JmxAutoConfiguration.class, JmxEndpointAutoConfiguration.class })
	static class WithEngine {

		@Bean
		InMemoryLockServer server() {
			return InMemoryLockServer.create();
		}

		@Bean
		LockEngine engine(InMemoryLockServer server) {
			return LockEngine.builder().store(server.connect("app-1")).commandTimeout(Duration.ofSeconds(10)).build();
		}

	}

}
