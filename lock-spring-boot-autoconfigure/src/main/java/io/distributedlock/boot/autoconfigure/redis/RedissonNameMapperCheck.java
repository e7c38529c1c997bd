package io.distributedlock.boot.autoconfigure.redis;

import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Requires an explicit prefix if a Redisson client has a {@code NameMapper}, which does
 * not apply to the keys of locks. Redisson is not a dependency, so its public methods are
 * called by reflection.
 */
final class RedissonNameMapperCheck extends RedisStoreCheck {

	private static final String CLIENT = "org.redisson.api.RedissonClient";

	private static final String PREFIX = "distributed-lock.redis.prefix";

	private final ConfigurableListableBeanFactory beans;

	private final Environment environment;

	private final boolean enabled;

	RedissonNameMapperCheck(ConfigurableListableBeanFactory beans, DistributedLockProperties properties,
			Environment environment) {
		super(beans, properties);
		this.beans = beans;
		this.environment = environment;
		this.enabled = properties.enabled();
	}

	@Override
	public Stream<Finding> check(Application application) {
		ClassLoader loader = this.beans.getBeanClassLoader();
		if (!this.enabled || this.environment.containsProperty(PREFIX) || !ClassUtils.isPresent(CLIENT, loader)) {
			return Stream.empty();
		}
		return Stream.of(this.beans.getBeanNamesForType(ClassUtils.resolveClassName(CLIENT, loader), false, false))
			.filter((name) -> isStoreUsed(application) && hasNameMapper(call(this.beans.getBean(name), "getConfig")))
			.map((name) -> Finding.setup(name,
					"The NameMapper of the Redisson client '" + name + "' does not apply to distributed locks, so"
							+ " environments or tenants that share this Redis would block each other's calls and jobs.",
					"Set " + PREFIX + " to a different value in each environment, such as \"prod:lock:\", and declare a"
							+ " LockTenantResolver bean to separate tenants. Both change the keys, so stop running"
							+ " instances first. To keep the current keys, set " + PREFIX + " to \"lock:\"."));
	}

	// Redisson 4 has the mapper in Config, and Redisson 3 in the settings of the servers.
	// Of the use methods, only the one for the configured topology does not throw.
	private static boolean hasNameMapper(@Nullable Object config) {
		Stream<@Nullable Object> servers = Stream
			.of("useSingleServer", "useSentinelServers", "useClusterServers", "useReplicatedServers",
					"useMasterSlaveServers")
			.map((method) -> call(config, method));
		return Stream.concat(Stream.ofNullable(config), servers)
			.map((settings) -> call(settings, "getNameMapper"))
			.anyMatch((mapper) -> mapper != null && !mapper.getClass().getName().startsWith("org.redisson."));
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
