package io.distributedlock.boot.autoconfigure.released;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.text.MessageFormat;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.boot.autoconfigure.endpoint.AdviceDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.ForceReleaseDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor;
import io.distributedlock.boot.autoconfigure.metrics.LockMetricsAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.support.LockEvents;
import io.distributedlock.boot.autoconfigure.support.StubLease;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetails;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetailsAutoConfiguration;
import io.distributedlock.boot.test.autoconfigure.AutoConfigureDistributedLock;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLocks;
import io.distributedlock.test.InMemoryLockServer;
import io.micrometer.common.docs.KeyName;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.docs.ObservationDocumentation;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.BeanUtils;
import org.springframework.boot.actuate.autoconfigure.endpoint.jackson.JacksonEndpointAutoConfiguration;
import org.springframework.boot.actuate.endpoint.jackson.EndpointJsonMapper;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.MessageSource;
import org.springframework.context.support.AbstractMessageSource;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.json.ProblemDetailJacksonMixin;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What users have written into their settings, dashboards and scripts goes on working:
 * every name of the last release is still there. The lists beside this class are that
 * release's, and grow with the next one.
 */
class ReleasedNamesTests {

	@Test
	void everyPropertyIsThereWithItsTypeAndDefault() throws IOException {
		JsonNode metadata = JsonMapper.shared()
			.readTree(getClass().getResource("/META-INF/spring-configuration-metadata.json").openStream());
		Set<String> now = new TreeSet<>();
		for (JsonNode property : metadata.get("properties")) {
			now.add(property.get("name").asString() + " " + property.get("type").asString()
					+ (property.has("defaultValue") ? " = " + property.get("defaultValue").asString() : ""));
		}
		describe("distributed-lock.locks.*", DistributedLockProperties.Lock.class, now);
		assertReleased(now, "properties.txt");
	}

	private static void describe(String prefix, Class<?> properties, Set<String> found) {
		for (RecordComponent component : properties.getRecordComponents()) {
			String name = prefix + "." + component.getName();
			found.add(name + " " + component.getGenericType().getTypeName());
			if (component.getType().isRecord()) {
				describe(name, component.getType(), found);
			}
		}
	}

	@Test
	void everyMeterIsThereWithItsTags() {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockMetricsAutoConfiguration.class))
			.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
			.withBean(LockInstanceId.class, () -> new LockInstanceId("shop-1"))
			.withPropertyValues("distributed-lock.leak-detection-threshold=1m")
			.run((context) -> {
				// The meters of a store are registered when an engine starts.
				LockEngine.builder()
					.store(InMemoryLockServer.create().connect("shop-1"))
					.listener(context.getBean(LockListener.class))
					.build()
					.close();
				new LockEvents(context.getBean(LockListener.class)).all(() -> StubLease.of("stock", 42));
				Set<String> now = new TreeSet<>();
				for (Meter meter : context.getBean(MeterRegistry.class).getMeters()) {
					now.add(described(meter.getId()));
				}
				assertReleased(now, "meters.txt");
			});
	}

	private static String described(Meter.Id id) {
		String tags = id.getTags()
			.stream()
			.map((tag) -> tag.getKey() + "=" + tag.getValue())
			.collect(Collectors.joining(" "));
		return id.getName() + " " + id.getType().name().toLowerCase(Locale.ROOT) + " " + tags;
	}

	@Test
	void everyFieldOfTheEndpointIsThereWithItsType() {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(JacksonEndpointAutoConfiguration.class))
			.run((context) -> {
				JsonMapper json = context.getBean(EndpointJsonMapper.class).get();
				Set<String> now = new TreeSet<>();
				describe("locks", json.valueToTree(Samples.of(LocksDescriptor.class)), now);
				describe("advice", json.valueToTree(Samples.of(AdviceDescriptor.class)), now);
				// Has the answer about one lock within it.
				describe("release", json.valueToTree(Samples.of(ForceReleaseDescriptor.class)), now);
				assertReleased(now, "endpoint.txt");
			});
	}

	@Test
	void everyAnnotationAttributeExistsWithItsTypeAndDefault() throws IOException {
		Set<String> now = new TreeSet<>();
		for (Class<?> annotation : List.of(DistributedLock.class, DistributedLocks.class,
				AutoConfigureDistributedLock.class)) {
			for (Method attribute : annotation.getDeclaredMethods()) {
				Object value = attribute.getDefaultValue();
				now.add(annotation.getSimpleName() + "." + attribute.getName() + " "
						+ attribute.getGenericReturnType().getTypeName()
						+ ((value != null) ? " = " + JsonMapper.shared().writeValueAsString(value) : ""));
			}
		}
		assertReleased(now, "annotations.txt");
	}

	@Test
	void everyObservationExistsWithItsKeys() throws IOException {
		Set<String> now = new TreeSet<>();
		Class<?> documentation = ClassUtils
			.resolveClassName("io.distributedlock.boot.autoconfigure.observation.LockObservationDocumentation", null);
		for (ObservationDocumentation observation : (ObservationDocumentation[]) documentation.getEnumConstants()) {
			String name = BeanUtils.instantiateClass(observation.getDefaultConvention()).getName();
			for (KeyName key : observation.getLowCardinalityKeyNames()) {
				now.add(name + " low " + key.asString());
			}
			for (KeyName key : observation.getHighCardinalityKeyNames()) {
				now.add(name + " high " + key.asString());
			}
		}
		assertReleased(now, "observations.txt");
	}

	@Test
	void everyProblemDetailExistsWithItsStatusHeadersFieldsAndMessageCode() {
		JsonMapper json = JsonMapper.builder().addMixIn(ProblemDetail.class, ProblemDetailJacksonMixin.class).build();
		new WebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockProblemDetailsAutoConfiguration.class))
			.withBean("messageSource", MessageSource.class, MessageCodes::new)
			.withPropertyValues("distributed-lock.problem-details.enabled=true")
			.run((context) -> {
				Set<String> now = new TreeSet<>();
				failures().forEach((name, failure) -> {
					ResponseEntity<ProblemDetail> response = context.getBean(LockProblemDetails.class)
						.toResponse(failure, Locale.ROOT);
					now.add(name + " status " + response.getStatusCode().value());
					now.add(name + " message " + response.getBody().getDetail());
					response.getHeaders().headerNames().forEach((header) -> now.add(name + " header " + header));
					describe(name + " body", json.valueToTree(response.getBody()), now);
				});
				assertReleased(now, "problem-details.txt");
			});
	}

	private static Map<String, LockException> failures() {
		LockKey key = LockKey.of("stock", 42);
		Map<String, LockException> failures = new HashMap<>();
		for (Reason reason : Reason.values()) {
			failures.put(reason.name().toLowerCase(Locale.ROOT),
					new LockNotAcquiredException(key, reason, Duration.ZERO, ""));
		}
		failures.put("deadlock", new DeadlockDetectedException(key, List.of()));
		failures.put("outage", new LockStoreException(key, "The store is unavailable", null));
		failures.put("lost", new LockLostException(key, LossReason.EXPIRED, 1, ""));
		return failures;
	}

	private static void describe(String path, JsonNode node, Set<String> found) {
		if (node.isObject()) {
			node.properties().forEach((field) -> describe(path + "." + field.getKey(), field.getValue(), found));
		}
		else if (node.isArray()) {
			node.forEach((element) -> describe(path + "[]", element, found));
		}
		else {
			found.add(path + " " + node.getNodeType().name().toLowerCase(Locale.ROOT));
		}
	}

	private static void assertReleased(Set<String> now, String file) throws IOException {
		assertThat(now).containsAll(released(file));
		// Set for a release, whose lists must name everything that it offers.
		if ("complete".equals(System.getProperty("lock.test.names"))) {
			assertThat(now).as("names that belong in " + file).isSubsetOf(released(file));
		}
	}

	private static List<String> released(String file) throws IOException {
		try (InputStream list = ReleasedNamesTests.class.getResourceAsStream(file)) {
			return new String(list.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
		}
	}

	/**
	 * Resolves each message to its code.
	 */
	private static final class MessageCodes extends AbstractMessageSource {

		@Override
		protected MessageFormat resolveCode(String code, Locale locale) {
			return new MessageFormat(code, locale);
		}

	}

}
