package io.distributedlock.engine.gate;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.stream.Stream;

import io.distributedlock.spi.LockStore;

/** Adds an internal interface, which the in-memory store lacks, to a store. */
final class StoreCapabilities {

	private StoreCapabilities() {
	}

	static <T> LockStore add(LockStore store, Class<T> capability, T implementation) {
		Class<?>[] types = Stream.concat(Arrays.stream(store.getClass().getInterfaces()), Stream.of(capability))
			.toArray(Class<?>[]::new);
		return (LockStore) Proxy.newProxyInstance(capability.getClassLoader(), types, (_, method, arguments) -> {
			try {
				return method.invoke((method.getDeclaringClass() == capability) ? implementation : store, arguments);
			}
			catch (InvocationTargetException ex) {
				throw ex.getCause();
			}
		});
	}

}
