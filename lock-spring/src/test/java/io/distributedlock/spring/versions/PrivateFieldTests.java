package io.distributedlock.spring.versions;

import java.io.IOException;
import java.lang.classfile.ClassFile;

import io.distributedlock.spring.transaction.PrivateField;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for {@link PrivateField}. They also run on the oldest supported Spring Boot.
 */
class PrivateFieldTests {

	// Reflection would need the MongoDB driver, which activates its auto-configuration.
	@ParameterizedTest
	@FieldSource("io.distributedlock.spring.transaction.PrivateField#ALL")
	void fieldExistsInThisVersionOfSpring(PrivateField field) throws IOException {
		byte[] bytes = new ClassPathResource(field.type().replace('.', '/') + ".class").getContentAsByteArray();
		assertThat(ClassFile.of().parse(bytes).fields()).extracting((found) -> found.fieldName().stringValue())
			.contains(field.name());
	}

	@Test
	void fieldIsReadOnlyFromInstancesOfItsClass() {
		DriverManagerDataSource replica = new DriverManagerDataSource();
		LazyConnectionDataSourceProxy proxy = new LazyConnectionDataSourceProxy();
		proxy.setReadOnlyDataSource(replica);
		assertThat(PrivateField.READ_ONLY_DATA_SOURCE.readIfInstance(proxy)).isSameAs(replica);
		assertThat(PrivateField.READ_ONLY_DATA_SOURCE.readIfInstance(replica)).isNull();
	}

	@Test
	void renamedFieldFails() {
		PrivateField field = new PrivateField(LazyConnectionDataSourceProxy.class.getName(), "renamed");
		assertThatIllegalStateException().isThrownBy(() -> field.readIfInstance(new LazyConnectionDataSourceProxy()))
			.withMessageContainingAll("LazyConnectionDataSourceProxy.renamed", "Upgrade the lock library");
	}

	@Test
	void renamedClassFails() {
		PrivateField field = new PrivateField("org.springframework.Renamed", "value");
		assertThatIllegalStateException().isThrownBy(() -> field.readIfInstance(new Object()))
			.withMessageContaining("org.springframework.Renamed.value");
	}

}
