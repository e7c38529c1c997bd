package io.distributedlock.application.fencing;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;

import javax.sql.DataSource;

import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * The moments of a thread's talk with its database: before each statement, before the
 * commit, and after it. What a test does at such a moment is the pause that a process may
 * make there, with no line of the tested code in between.
 */
final class Moments {

	private static final Set<String> NAMES = Set.of("prepareStatement", "commit", "close");

	private static final ThreadLocal<Moments> CURRENT = new ThreadLocal<>();

	private final Listener listener;

	private int number;

	private Moments(Listener listener) {
		this.listener = listener;
	}

	/**
	 * Runs work.
	 * @param listener called at each moment with its number, the first is 0
	 */
	static void listen(Listener listener, Runnable work) {
		CURRENT.set(new Moments(listener));
		try {
			work.run();
		}
		finally {
			CURRENT.remove();
		}
	}

	private static void pass() {
		Moments moments = CURRENT.get();
		if (moments != null) {
			moments.listener.at(moments.number++);
		}
	}

	/** What happens at a moment. */
	@FunctionalInterface
	interface Listener {

		void at(int number);

	}

	/** Connections that have moments. */
	static final class Source extends DelegatingDataSource {

		Source(DataSource target) {
			super(target);
		}

		@Override
		public Connection getConnection() throws SQLException {
			Connection target = super.getConnection();
			return (Connection) Proxy.newProxyInstance(Source.class.getClassLoader(),
					new Class<?>[] { Connection.class }, (proxy, method, arguments) -> {
						boolean end = method.getName().equals("close");
						if (!end && NAMES.contains(method.getName())) {
							pass();
						}
						try {
							return method.invoke(target, arguments);
						}
						catch (InvocationTargetException ex) {
							throw ex.getCause();
						}
						finally {
							if (end) {
								pass();
							}
						}
					});
		}

	}

}
