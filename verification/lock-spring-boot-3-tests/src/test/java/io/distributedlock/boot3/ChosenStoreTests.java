package io.distributedlock.boot3;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.test.autoconfigure.AutoConfigureDistributedLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.junit.jupiter.SpringExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A test of a part of an application that asks for locks.
 */
@ExtendWith(SpringExtension.class)
@ContextConfiguration(initializers = ConfigDataApplicationContextInitializer.class)
@AutoConfigureDistributedLock
@Tag("all")
class ChosenStoreTests {

	@Autowired
	private LockInspector locks;

	@Test
	void itsLocksAreInMemory() {
		assertThat(this.locks.stores()).containsExactly("memory");
	}

	@Configuration(proxyBeanMethods = false)
	static class Part {

	}

}
