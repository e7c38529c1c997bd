package io.distributedlock.application;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

import com.zaxxer.hikari.HikariDataSource;
import org.aopalliance.intercept.MethodInterceptor;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Makes the application's pools reject every use of a returned connection, or of a JDBC
 * object that belongs to one. Each use is also recorded, because its caller may catch the
 * exception.
 */
public final class ReturnedConnections implements BeanPostProcessor {

	private static final String HARMLESS = "close|isClosed|toString|hashCode|equals";

	private final List<Throwable> uses = new CopyOnWriteArrayList<>();

	/** Returns the uses since the last call. */
	public List<Throwable> takeUses() {
		List<Throwable> taken = List.copyOf(this.uses);
		this.uses.removeAll(taken);
		return taken;
	}

	// The library treats this proxy as HikariCP, and any other wrapper as a router.
	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		if (!(bean instanceof HikariDataSource)) {
			return bean;
		}
		ProxyFactory pool = new ProxyFactory(bean);
		pool.setProxyTargetClass(true);
		pool.addAdvice((MethodInterceptor) (call) -> watch(call.proceed(), call.getMethod().getReturnType(),
				new AtomicBoolean()));
		return pool.getProxy();
	}

	private Object watch(Object target, Class<?> type, AtomicBoolean returned) {
		if (target == null || !type.isInterface() || !type.getPackageName().equals("java.sql")) {
			return target;
		}
		// Hibernate 6.6 casts the result of ResultSet.getStatement().
		Class<?> view = (type == Statement.class && target instanceof PreparedStatement) ? PreparedStatement.class
				: type;
		return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { view },
				(proxy, method, arguments) -> {
					if (returned.get() && !method.getName().matches(HARMLESS)) {
						SQLException use = new SQLException(method + " was called after the connection was returned");
						this.uses.add(use);
						throw use;
					}
					if (method.getName().equals("equals")) {
						return proxy == arguments[0];
					}
					if (type == Connection.class && method.getName().equals("close")) {
						returned.set(true);
					}
					try {
						return watch(method.invoke(target, arguments), method.getReturnType(), returned);
					}
					catch (InvocationTargetException ex) {
						throw ex.getCause();
					}
				});
	}

}
