package io.distributedlock.store.jdbc.database;

import java.sql.SQLException;
import java.sql.Wrapper;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import org.jspecify.annotations.Nullable;

/**
 * Accesses pools and drivers on which the store does not depend.
 */
final class Wrappers {

	private Wrappers() {
	}

	/**
	 * Returns the wrapped object of the named type, or {@code null} if there is none.
	 */
	static @Nullable Object unwrap(Wrapper wrapper, String typeName) {
		try {
			Class<?> type = Class.forName(typeName);
			if (type.isInstance(wrapper)) {
				return wrapper;
			}
			// H2's data source writes each failed call to a trace file.
			return (wrapper instanceof DataSource && !wrapper.isWrapperFor(type)) ? null : wrapper.unwrap(type);
		}
		catch (SQLException | ClassNotFoundException | RuntimeException | LinkageError ex) {
			return null;
		}
	}

	/**
	 * Calls a chain of getters.
	 * @return the last result, or {@code null} if a getter is unavailable
	 */
	static @Nullable Object get(@Nullable Object target, String... getters) {
		return KnownDataSource.read(target, String.join(".", getters));
	}

}
