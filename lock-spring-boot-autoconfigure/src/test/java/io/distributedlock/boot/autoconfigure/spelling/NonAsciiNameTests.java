package io.distributedlock.boot.autoconfigure.spelling;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests lock names with non-ASCII characters in a {@code .properties} file.
 */
class NonAsciiNameTests {

	@Test
	void remedyIsReadable() throws IOException {
		withFile("distributed-lock.locks.订单.ttl=10s", StandardCharsets.UTF_8)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("Write 'distributed-lock.locks[订单].ttl'"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "订单", "größe", "заказ", "מלאי", "公共.库存" })
	void nameInBracketsApplies(String name) throws IOException {
		withFile(LockNames.property(name, "ttl=10s"), StandardCharsets.UTF_8)
			.run((context) -> assertThat(ttl(context, name)).hasSeconds(10));
	}

	@Test
	void latin1AndEscapesStillApply() throws IOException {
		withFile("distributed-lock.locks[größe].ttl=10s\ndistributed-lock.locks[\\u8ba2\\u5355].ttl=20s",
				StandardCharsets.ISO_8859_1)
			.run((context) -> {
				assertThat(ttl(context, "größe")).hasSeconds(10);
				assertThat(ttl(context, "订单")).hasSeconds(20);
			});
	}

	@Test
	void namesThatDifferInCaseHaveSeparateSettings() throws IOException {
		withFile("distributed-lock.locks[größe].ttl=10s\ndistributed-lock.locks[Größe].ttl=20s", StandardCharsets.UTF_8)
			.run((context) -> {
				assertThat(ttl(context, "größe")).hasSeconds(10);
				assertThat(ttl(context, "Größe")).hasSeconds(20);
			});
	}

	private static Duration ttl(ApplicationContext context, String name) {
		return context.getBean(DistributedLockProperties.class).entryFor(name).orElseThrow().ttl();
	}

	private static ApplicationContextRunner withFile(String content, Charset charset) throws IOException {
		PropertySource<?> file = new PropertiesPropertySourceLoader()
			.load("application.properties", new ByteArrayResource(content.getBytes(charset)))
			.getFirst();
		return AuditedApplications.runner()
			.withInitializer((context) -> context.getEnvironment().getPropertySources().addLast(file));
	}

}
