package io.distributedlock.boot.autoconfigure.redis;

import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreHelp;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.RedisLockStore;
import org.jspecify.annotations.Nullable;

/**
 * Where the connection of the Redis store is configured. The messages of the store name
 * {@code spring.data.redis}, so startup failures are reworded for the other sources.
 */
enum ConnectionSource {

	/** The connection factory of the application. */
	APPLICATION("spring.data.redis.host and .port, or .url"),

	/** A dedicated connection factory. */
	BEAN("the @LockRedisConnectionFactory bean"),

	/** A URL without credentials. */
	URL(DedicatedRedis.URL),

	/** A URL that contains the credentials. */
	URL_WITH_CREDENTIALS(DedicatedRedis.URL);

	private static final Pattern PROPERTY = Pattern
		.compile("spring\\.data\\.redis(?:\\.\\*|((?:\\.[a-z-]+)+))?(?: or \\.url)?");

	private final String location;

	ConnectionSource(String location) {
		this.location = location;
	}

	RedisLockStore start(Supplier<RedisLockStore.Builder> builder, boolean evenIfUnavailable) {
		LockStoreHelp help = new LockStoreHelp("redis", "Redis",
				"Start the server, or correct its address (" + this.location + "). To start the application while"
						+ " Redis is unavailable, set distributed-lock.redis.start-when-unavailable=true.",
				"Correct the problem that is described above.");
		if (evenIfUnavailable) {
			return help.start(() -> builder.get().buildEvenIfUnavailable(this::reword), (store) -> List.of());
		}
		return help.start(() -> rewordFailure(builder.get()::build), (store) -> rewordFailure(store::check));
	}

	private <T> T rewordFailure(Supplier<T> step) {
		try {
			return step.get();
		}
		catch (StoreException ex) {
			throw reword(ex);
		}
	}

	private StoreException reword(StoreException ex) {
		if (this == APPLICATION) {
			return ex;
		}
		String message = PROPERTY.matcher(String.valueOf(ex.getMessage()))
			.replaceAll((match) -> setting(match.group(1)));
		return StoreFailures.reworded(ex, message, ex.getCause());
	}

	private String setting(@Nullable String suffix) {
		if (suffix == null) {
			return this.location;
		}
		String description = "the" + suffix.replace('.', ' ') + " in " + this.location;
		if (this == BEAN) {
			return description;
		}
		return switch (suffix) {
			case ".username", ".password" -> (this != URL) ? description : "distributed-lock.redis" + suffix;
			case ".cluster.nodes" -> "the cluster nodes in a @LockRedisConnectionFactory bean";
			case ".connect-timeout" -> "distributed-lock.command-timeout";
			default -> this.location;
		};
	}

}
