package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;

import javax.sql.DataSource;

import io.distributedlock.spring.connection.Connections;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/**
 * Recognizes, at startup, the listeners that can never use an {@link IdleConnection}.
 * Each call of such a listener holds one connection and waits for another. If these calls
 * fill the pool, they all time out, and Spring only logs their exceptions.
 * <p>
 * This class requires Spring JDBC.
 */
public final class AfterCommitListeners {

	private AfterCommitListeners() {
	}

	/**
	 * Returns why a method is a listener that needs a second connection from a pool, or
	 * {@code null} if it is not.
	 */
	public static @Nullable String reasonForSecondConnection(Method method, Class<?> type, BeanFactory beans) {
		if (!runsInCallback(method, type)) {
			return null;
		}
		Object resource = new DeclaredTransactions(beans).resourceOfNewTransaction(method, type);
		if (resource instanceof DataSource source) {
			return reason(source, true);
		}
		if (DatabaseResources.JPA && resource instanceof EntityManagerFactoryInfo factory) {
			return reason(factory.getDataSource(), JpaManagers.openPlainSessions(factory, beans));
		}
		return null;
	}

	private static boolean runsInCallback(Method method, Class<?> type) {
		TransactionalEventListener listener = AnnotatedElementUtils.findMergedAnnotation(method,
				TransactionalEventListener.class);
		return listener != null && listener.phase() != TransactionPhase.BEFORE_COMMIT
				&& !AnnotatedElementUtils.hasAnnotation(method, Async.class)
				&& !AnnotatedElementUtils.hasAnnotation(type, Async.class);
	}

	private static @Nullable String reason(@Nullable DataSource source, boolean plainManager) {
		if (source == null || !mayBePooled(source)) {
			return null;
		}
		if (!Connections.isSingle(source, true)) {
			return source.getClass().getName() + " may select another database or tenant for each connection";
		}
		return plainManager ? null : "the JpaTransactionManager or its factory customizes each new EntityManager";
	}

	// Tests often replace the pool with a data source that has no limit.
	private static boolean mayBePooled(@Nullable DataSource source) {
		if (source instanceof DelegatingDataSource wrapper) {
			return mayBePooled(wrapper.getTargetDataSource());
		}
		if (source instanceof AbstractRoutingDataSource router && !router.getResolvedDataSources().isEmpty()) {
			return router.getResolvedDataSources().values().stream().anyMatch(AfterCommitListeners::mayBePooled);
		}
		return !(source instanceof AbstractDriverBasedDataSource || source instanceof EmbeddedDatabase);
	}

}
