package io.distributedlock.boot.autoconfigure.redis;

import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Requires an explicit prefix if the {@code NameMapper} of a Redisson client changes
 * names. Redisson is not a dependency, so its public methods are called by reflection.
 */
final class RedissonNameMapperCheck extends RedisStoreCheck {

	private static final String CLIENT = "org.redisson.api.RedissonClient";

	private final Environment environment;

	private final RedissonNameMappers mappers;

	RedissonNameMapperCheck(ConfigurableListableBeanFactory beans, DistributedLockProperties properties,
			Environment environment, RedissonNameMappers mappers) {
		super(beans, properties);
		this.mappers = mappers;
		this.environment = environment;
	}

	@Override
	public Stream<Finding> check(Application application) {
		ClassLoader loader = this.beans.getBeanClassLoader();
		if (!this.properties.enabled() || this.environment.containsProperty(RedissonNameMappers.PREFIX)
				|| !ClassUtils.isPresent(CLIENT, loader)) {
			return Stream.empty();
		}
		return Stream.of(this.beans.getBeanNamesForType(ClassUtils.resolveClassName(CLIENT, loader), false, false))
			.filter((name) -> isStoreUsed(application)
					&& !nameMappers(call(this.beans.getBean(name), "getConfig")).allMatch((mapper) -> this.mappers
						.watch(name, mapper, application.operations().map(LockOperation::name))))
			.map((name) -> Finding.setup(name, RedissonNameMappers.problem(name), RedissonNameMappers.ACTION));
	}

	// Redisson 4 has the mapper in Config, and Redisson 3 in the settings of the servers.
	// Of the use methods, only the one for the configured topology does not throw.
	private static Stream<Object> nameMappers(@Nullable Object config) {
		Stream<@Nullable Object> servers = Stream
			.of("useSingleServer", "useSentinelServers", "useClusterServers", "useReplicatedServers",
					"useMasterSlaveServers")
			.map((method) -> call(config, method));
		return Stream.concat(Stream.ofNullable(config), servers)
			.<Object>flatMap((settings) -> Stream.ofNullable(call(settings, "getNameMapper")))
			.filter((mapper) -> !mapper.getClass().getName().startsWith("org.redisson."))
			.distinct();
	}

	private static @Nullable Object call(@Nullable Object target, String method) {
		try {
			return (target != null) ? target.getClass().getMethod(method).invoke(target) : null;
		}
		catch (ReflectiveOperationException | LinkageError ex) {
			return null;
		}
	}

}
