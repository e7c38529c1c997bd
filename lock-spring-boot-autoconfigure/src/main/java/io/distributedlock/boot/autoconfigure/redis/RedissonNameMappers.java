package io.distributedlock.boot.autoconfigure.redis;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.engine.AcquisitionGuard;

import org.springframework.util.ClassUtils;

/**
 * Rejects an acquisition while a Redisson {@code NameMapper} changes names, because the
 * mapper does not apply to locks. Its result can depend on the thread, as with a tenant,
 * so a sample at startup proves nothing.
 */
final class RedissonNameMappers implements AcquisitionGuard {

	static final String PREFIX = "distributed-lock.redis.prefix";

	static final String ACTION = "Set " + PREFIX
			+ " to a different value in each environment, such as \"prod:lock:\", and declare a"
			+ " LockTenantResolver bean to separate tenants. Both change the keys, so stop running"
			+ " instances first. To keep the current keys, set " + PREFIX + " to \"lock:\".";

	private final List<Mapper> watched = new CopyOnWriteArrayList<>();

	private volatile boolean installed;

	static String problem(String client) {
		return "The NameMapper of the Redisson client '" + client + "' does not apply to distributed locks, so"
				+ " environments or tenants that share this Redis would block each other's calls and jobs.";
	}

	@Override
	public Runnable install() {
		this.installed = true;
		return () -> {
			for (Mapper mapper : this.watched) {
				if (!mapper.keeps(Mapper.SAMPLE)) {
					throw new LockStoreSetupException("The lock was not acquired. " + problem(mapper.client()), ACTION);
				}
			}
		};
	}

	/**
	 * Accepts a mapper for as long as it changes no name.
	 * @return false if it changes one already, or if a custom engine cannot observe it
	 */
	boolean watch(String client, Object instance, Stream<String> names) {
		Method map = ClassUtils.getMethod(instance.getClass(), "map", String.class);
		Mapper mapper = new Mapper(client, instance, ClassUtils.getInterfaceMethodIfPossible(map, instance.getClass()));
		return this.installed && Stream.concat(Stream.of(Mapper.SAMPLE), names).allMatch(mapper::keeps)
				&& this.watched.add(mapper);
	}

	private record Mapper(String client, Object instance, Method map) {

		static final String SAMPLE = "distributed-lock";

		boolean keeps(String name) {
			try {
				return name.equals(this.map.invoke(this.instance, name));
			}
			catch (ReflectiveOperationException ex) {
				// The mapper requires a context, such as a tenant, so it uses one.
				return false;
			}
		}

	}

}
