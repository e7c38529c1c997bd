package io.distributedlock.spring.persistence;

import io.distributedlock.LockKey;
import jakarta.persistence.EntityManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.orm.jpa.EntityManagerHolder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link HibernateReads} with a version of Hibernate that lacks a method.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("gate")
class HibernateReadsTests {

	@Test
	void incompatibleVersionFailsEveryCallAndWarnsOnce(CapturedOutput output) {
		EntityManager manager = mock();
		given(manager.getDelegate()).willThrow(new NoSuchMethodError());
		HibernateReads reads = new HibernateReads();
		for (int call = 0; call < 2; call++) {
			assertThatExceptionOfType(NoSuchMethodError.class)
				.isThrownBy(() -> reads.forget(new EntityManagerHolder(manager), LockKey.of("stock", 42)));
		}
		assertThat(output.getAll().lines().filter((line) -> line.contains("cannot be reloaded"))).singleElement()
			.asString()
			.contains("WARN", "'stock:42'", "forget-earlier-reads=false");
	}

}
