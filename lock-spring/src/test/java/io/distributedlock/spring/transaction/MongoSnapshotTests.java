package io.distributedlock.spring.transaction;

import org.junit.jupiter.api.Test;

import org.springframework.aot.hint.FieldHint;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeHint;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link MongoSnapshot}.
 */
class MongoSnapshotTests {

	@Test
	void unknownHolderOfASessionFails() {
		MongoDatabaseFactory factory = mock(MongoDatabaseFactory.class);
		TransactionSynchronizationManager.bindResource(factory, new Object());
		try {
			assertThatIllegalStateException().isThrownBy(MongoSnapshot::isTaken)
				.withMessageContaining("MongoResourceHolder.session");
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory);
		}
	}

	@Test
	void nativeImageCanAccessTheSession() {
		RuntimeHints hints = new RuntimeHints();
		new TransactionRuntimeHints().registerHints(hints, getClass().getClassLoader());
		assertThat(hints.reflection().typeHints().flatMap(TypeHint::fields)).extracting(FieldHint::getName)
			.contains("session");
	}

}
