package io.distributedlock.boot.autoconfigure.spelling;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.web.LockProblemDetailsAutoConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.web.context.support.GenericWebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests the usual spellings of every boolean and duration property in every format. */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class ValueSpellingMatrixTests {

	private static final String ROOT = "distributed-lock.";

	private static final List<String> TRUE = List.of("true", "TRUE", "true ", "yes", "on", "1");

	private static final List<String> FALSE = List.of("false", "False", "false ", "no", "off", "0");

	/** The configurations that a switch controls. All stores share one condition. */
	private static final Map<String, List<Class<?>>> FEATURES = Map.of(ROOT + "enabled",
			List.of(CacheLockAutoConfiguration.class, ShedLockAutoConfiguration.class,
					IntegrationLockAutoConfiguration.class),
			ROOT + "cache.enabled", List.of(CacheLockAutoConfiguration.class), ROOT + "shedlock.enabled",
			List.of(ShedLockAutoConfiguration.class), ROOT + "integration.enabled",
			List.of(IntegrationLockAutoConfiguration.class), ROOT + "problem-details.enabled",
			List.of(LockProblemDetailsAutoConfiguration.class), ROOT + "memory.enabled",
			List.of(MemoryLockStoreAutoConfiguration.class));

	@ParameterizedTest
	@MethodSource
	void switches(Property property, Format format, String text) throws IOException {
		MockEnvironment environment = format.load(property.name(), text);
		List<Class<?>> features = FEATURES.getOrDefault(property.name(), List.of());
		if (TRUE.contains(text) || FALSE.contains(text)) {
			assertThat(property.bind(environment)).isEqualTo(TRUE.contains(text));
			assertThat(features).allMatch((feature) -> isActive(feature, environment) == TRUE.contains(text));
		}
		else {
			assertRejected(() -> property.bind(environment), property.name().substring(ROOT.length()));
			features.forEach((feature) -> assertRejected(() -> isActive(feature, environment), property.name()));
		}
	}

	static Stream<Arguments> switches() throws Exception {
		return cells(Boolean.class, Stream.of(TRUE, FALSE, List.of("enabled", "2")).flatMap(List::stream).toList());
	}

	@ParameterizedTest
	@MethodSource
	void durations(Property property, Format format, String pattern, CapturedOutput output) throws IOException {
		Duration value = property.validDuration();
		boolean noUnit = pattern.strip().equals("%s");
		boolean seconds = noUnit && property.name().endsWith("retry-after");
		assertThat(property.bind(format.load(property.name(), pattern.formatted(value.toMillis(), value))))
			.isEqualTo(seconds ? value.multipliedBy(1000) : value);
		assertThat(output.getAll().contains("without a unit")).isEqualTo(noUnit);
	}

	static Stream<Arguments> durations() throws Exception {
		return cells(Duration.class, List.of("%sms", "%sMS", "%sms ", "%2$s", "%s", "%s "));
	}

	@ParameterizedTest
	@MethodSource
	void invalidDurations(Property property, Format format, String text) throws IOException {
		MockEnvironment environment = format.load(property.name(), text);
		assertRejected(() -> property.bind(environment), "such as 40s or 1500ms");
	}

	static Stream<Arguments> invalidDurations() throws Exception {
		return cells(Duration.class, List.of("40 s", "1.5s", "5min"));
	}

	@Test
	void blankValueCountsAsNotSet() throws Exception {
		for (Property property : properties()) {
			if (property.name().matches(".*lock\\.(enabled|ttl)")) {
				assertThat(property.bind(Format.VARIABLE.load(property.name(), " ")))
					.isEqualTo(property.bind(new MockEnvironment()));
			}
		}
	}

	private static void assertRejected(Runnable startup, String message) {
		assertThatExceptionOfType(RuntimeException.class).isThrownBy(startup::run).withStackTraceContaining(message);
	}

	private static boolean isActive(Class<?> feature, MockEnvironment environment) {
		try (GenericWebApplicationContext context = new GenericWebApplicationContext()) {
			context.setEnvironment(environment.withProperty(ROOT + "cache.enabled", "true"));
			new AnnotatedBeanDefinitionReader(context).registerBean(feature, "feature");
			return context.containsBeanDefinition("feature");
		}
	}

	private static Stream<Arguments> cells(Class<?> type, List<String> texts) throws Exception {
		return properties().stream()
			.filter((property) -> property.type()
				.toLowerCase(Locale.ROOT)
				.endsWith(type.getSimpleName().toLowerCase(Locale.ROOT)))
			.flatMap((property) -> Stream.of(Format.values())
				.flatMap((format) -> texts.stream().map((text) -> Arguments.of(property, format, text))));
	}

	private static List<Property> properties() throws Exception {
		List<Property> found = new ArrayList<>();
		try (InputStream metadata = DistributedLockProperties.class
			.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
			for (JsonNode each : JsonMapper.shared().readTree(metadata).get("properties")) {
				if (each.get("name").asString().startsWith(ROOT)) {
					found.add(new Property(each.get("name").asString(), each.get("type").asString(),
							Class.forName(each.get("sourceType").asString()).getNestHost(),
							each.has("defaultValue") ? each.get("defaultValue").asString() : "0s"));
				}
			}
		}
		assertThat(found).extracting(Property::name).containsAll(FEATURES.keySet());
		addComponents(ROOT + "locks.stock", DistributedLockProperties.Lock.class, found);
		return found;
	}

	private static void addComponents(String prefix, Class<?> type, List<Property> found) {
		for (RecordComponent component : type.getRecordComponents()) {
			String name = prefix + "." + DataObjectPropertyName.toDashedForm(component.getName());
			found.add(new Property(name, component.getType().getName(), DistributedLockProperties.class, "0s"));
			if (component.getType().isRecord()) {
				addComponents(name, component.getType(), found);
			}
		}
	}

	record Property(String name, String type, Class<?> owner, String defaultValue) {

		Duration validDuration() {
			return DurationStyle.detectAndParse(this.defaultValue.equals("0s") ? "2s" : this.defaultValue)
				.plusMillis(1);
		}

		Object bind(MockEnvironment environment) {
			String prefix = this.owner.getAnnotation(ConfigurationProperties.class).value();
			BindHandler handler = new LockPropertiesBinding(environment, DistributedLockProperties.Lock.class,
					(entry) -> {
					})
				.apply(BindHandler.DEFAULT);
			Object bound = Binder.get(environment).bindOrCreate(prefix, Bindable.of(this.owner), handler);
			String path = this.name.substring(prefix.length() + 1).replace(".stock", "[stock]");
			return new BeanWrapperImpl(bound).getPropertyValue(
					Pattern.compile("-(.)").matcher(path).replaceAll((dash) -> dash.group(1).toUpperCase(Locale.ROOT)));
		}

	}

	enum Format {

		PROPERTIES, YAML, VARIABLE;

		MockEnvironment load(String name, String text) throws IOException {
			ByteArrayResource file = new ByteArrayResource(
					(name + ": " + text + "\n").getBytes(StandardCharsets.UTF_8));
			PropertySource<?> source = switch (this) {
				case PROPERTIES -> new PropertiesPropertySourceLoader().load("file", file).get(0);
				case YAML -> new YamlPropertySourceLoader().load("file", file).get(0);
				case VARIABLE ->
					new SystemEnvironmentPropertySource(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
							Map.of(name.replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT), text));
			};
			MockEnvironment environment = new MockEnvironment();
			environment.getPropertySources().addFirst(source);
			return environment;
		}

	}

}
