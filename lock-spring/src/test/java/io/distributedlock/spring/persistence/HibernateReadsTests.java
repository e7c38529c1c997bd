package io.distributedlock.spring.persistence;

import io.distributedlock.LockKey;
import jakarta.persistence.EntityManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.orm.jpa.EntityManagerHolder;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link HibernateReads} with a version of Hibernate that lacks a method.
 */
@Tag("gate")
class HibernateReadsTests {

	@Test
	void incompatibleVersionFailsEveryCallAndNamesTheRemedy() {
		EntityManager manager = mock();
		given(manager.getDelegate()).willThrow(new NoSuchMethodError());
		assertThatIllegalStateException()
			.isThrownBy(() -> new HibernateReads().forget(new EntityManagerHolder(manager), LockKey.of("stock", 42)))
			.withMessageContainingAll("'stock:42'", "forget-earlier-reads=false")
			.withCauseInstanceOf(NoSuchMethodError.class);
	}

}
