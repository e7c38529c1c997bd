package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.spring.connection.Connections;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/**
 * Recognizes, at startup, the listeners whose new transaction may select another database
 * or tenant than its caller. Each call of such a listener holds one connection and waits
 * for another. If these calls fill the pool, they all time out, and Spring only logs
 * their exceptions.
 * <p>
 * This class requires Spring JDBC.
 */
public final class AfterCommitListeners {

	private AfterCommitListeners() {
	}

	/** Returns whether a method runs in a callback of a finished transaction. */
	public static boolean isListener(Method method, Class<?> type, BeanFactory beans) {
		return isAfterTransaction(method) && !isAsynchronous(method, type, beans);
	}

	/**
	 * Returns why the new transaction of a method may select another database or tenant
	 * from a pool, or {@code null} if it cannot.
	 */
	public static @Nullable String reasonForSecondConnection(Method method, Class<?> type, BeanFactory beans) {
		Object resource = new DeclaredTransactions(beans).resourceOfNewTransaction(method, type);
		DataSource source = CallbackResource.dataSourceOf(resource);
		if (resource == null || source == null || !mayBePooled(source)) {
			return null;
		}
		if (!Connections.isSingle(source, true)) {
			return source.getClass().getName() + " may select another database or tenant for each connection";
		}
		return (resource == source || JpaManagers.openPlainSessions(resource, beans)) ? null
				: "the JpaTransactionManager or its factory customizes each new EntityManager";
	}

	private static boolean isAfterTransaction(Method method) {
		TransactionalEventListener listener = AnnotatedElementUtils.findMergedAnnotation(method,
				TransactionalEventListener.class);
		return listener != null && listener.phase() != TransactionPhase.BEFORE_COMMIT;
	}

	/** Returns whether a method runs on another thread than its caller. */
	private static boolean isAsynchronous(Method method, Class<?> type, BeanFactory beans) {
		boolean enabled = beans.containsBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
				|| beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME);
		return enabled && (AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(type, Async.class));
	}

	private static boolean mayBePooled(@Nullable DataSource source) {
		if (source instanceof DelegatingDataSource wrapper) {
			return mayBePooled(wrapper.getTargetDataSource());
		}
		if (source instanceof AbstractRoutingDataSource router && !router.getResolvedDataSources().isEmpty()) {
			return router.getResolvedDataSources().values().stream().anyMatch(AfterCommitListeners::mayBePooled);
		}
		return source == null || KnownDataSource.of(source.getClass()) != KnownDataSource.UNPOOLED;
	}

}
