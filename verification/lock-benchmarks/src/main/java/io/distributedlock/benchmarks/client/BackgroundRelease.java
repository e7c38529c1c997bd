package io.distributedlock.benchmarks.client;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;

import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;

/**
 * Everything that the benchmarks know about release in the background.
 */
public final class BackgroundRelease {

	static final String PROPERTY = "distributed-lock.locks." + OurClient.NAME + ".background-release";

	private BackgroundRelease() {
	}

	/**
	 * Returns whether the library has the setting.
	 */
	public static boolean isAvailable() {
		return setter().isPresent();
	}

	static LockSettings enable(LockSettings settings) throws ReflectiveOperationException {
		return (LockSettings) setter().orElseThrow().invoke(settings, true);
	}

	private static Optional<Method> setter() {
		return Arrays.stream(LockSettings.class.getMethods())
			.filter((method) -> method.getName().equals("withBackgroundRelease"))
			.findAny();
	}

	/**
	 * Waits until the store no longer has the key.
	 */
	static void await(LockInspector inspector, String key) {
		while (inspector.find(LockKey.of(OurClient.NAME, key), null).isPresent()) {
			Thread.yield();
		}
	}

}
