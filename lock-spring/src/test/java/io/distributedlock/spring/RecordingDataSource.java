package io.distributedlock.spring;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Savepoint;
import java.util.List;
import java.util.function.Function;

import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * Provides connections that resemble PostgreSQL's after a first statement, and that only
 * record their commits and rollbacks.
 */
final class RecordingDataSource extends AbstractDataSource {

	private final List<String> events;

	int isolation = Connection.TRANSACTION_READ_COMMITTED;

	TransactionState state = TransactionState.OPEN;

	Runnable duringCommit = () -> {
	};

	RecordingDataSource(List<String> events) {
		this.events = events;
	}

	@Override
	public Connection getConnection() {
		return stub(BaseConnection.class, (method) -> switch (method) {
			case "commit", "rollback" -> end(method);
			case "getTransactionIsolation" -> this.isolation;
			case "getTransactionState" -> this.state;
			case "isWrapperFor", "isValid" -> true;
			case "getNetworkTimeout" -> 0;
			case "unwrap" -> getConnection();
			case "getAutoCommit", "isClosed", "isReadOnly" -> false;
			case "getMetaData" -> stub(DatabaseMetaData.class, (supportsSavepoints) -> true);
			case "setSavepoint" -> stub(Savepoint.class, (any) -> null);
			default -> null;
		});
	}

	@Override
	public Connection getConnection(String username, String password) {
		return getConnection();
	}

	private Object end(String how) {
		if (how.equals("commit")) {
			this.duringCommit.run();
		}
		this.events.add(how);
		return null;
	}

	private static <T> T stub(Class<T> type, Function<String, Object> answers) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type },
				(proxy, method, arguments) -> switch (method.getName()) {
					case "hashCode" -> System.identityHashCode(proxy);
					case "equals" -> proxy == arguments[0];
					case "toString" -> type.getSimpleName();
					default -> answers.apply(method.getName());
				}));
	}

}
