package io.distributedlock.boot.autoconfigure.diagnostics;

import java.util.Optional;

import io.distributedlock.boot.autoconfigure.engine.KnownStore;
import io.distributedlock.boot.autoconfigure.engine.NoLockStoreException;

import org.springframework.aot.AotDetector;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Says which dependency to add when there is no store.
 */
final class NoLockStoreFailureAnalyzer extends AbstractFailureAnalyzer<NoLockStoreException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, NoLockStoreException cause) {
		if (AotDetector.useGeneratedArtifacts()) {
			return new FailureAnalysis(
					"Distributed locks require a lock store, but the build with Spring AOT included none."
							+ KnownStore.describeUnknown(cause.chosen()),
					KnownStore.AOT, cause);
		}
		if ("memory".equalsIgnoreCase(cause.chosen())) {
			return new FailureAnalysis(
					"distributed-lock.store is 'memory', but the module that provides"
							+ " this store, lock-test, is not on the classpath.",
					"""
							With several instances, remove distributed-lock.store=memory or deactivate the profile that sets it.
							In-memory locks do not exclude other instances.

							For a single instance or for tests, add the following dependency, with the scope test if only tests use it:

							    <dependency>
							        <groupId>io.distributedlock</groupId>
							        <artifactId>lock-test</artifactId>
							    </dependency>

							Unless you import lock-bom, also add the <version> of your lock starter.""",
					cause);
		}
		Optional<String> needs = KnownStore.needs(cause.chosen());
		if (needs.isPresent()) {
			return new FailureAnalysis(
					"distributed-lock.store is '" + cause.chosen() + "', but no lock store is configured.", needs.get(),
					cause);
		}
		return new FailureAnalysis(
				"Distributed locks require a lock store, but none is configured."
						+ KnownStore.describeUnknown(cause.chosen()),
				"""
						Do one of the following:
						- For Redis, add the dependency %1$s and point spring.data.redis.* \
						at your server. If the dependency is already present, check that \
						distributed-lock.redis.enabled is not false and that a RedisConnectionFactory bean exists.
						- For a database, add %1$s-jdbc and configure a DataSource.
						- For etcd, add io.distributedlock:lock-spring-boot-starter-etcd and set distributed-lock.etcd.endpoints.
						- For ZooKeeper, add io.distributedlock:lock-spring-boot-starter-zookeeper and set \
						distributed-lock.zookeeper.connect-string.
						- For a single instance without a server, add io.distributedlock:lock-test and set distributed-lock.store=memory.
						- Define a bean of type io.distributedlock.spi.LockStore."""
					.formatted(KnownStore.starter()),
				cause);
	}

}
