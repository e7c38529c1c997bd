package io.distributedlock.spring.connection;

import java.util.stream.Stream;

import org.springframework.util.ClassUtils;

/**
 * Detects optional libraries. This class can be loaded without them, and without the
 * module {@code java.sql}.
 */
public final class Classpath {

	/** Whether Spring's transaction support is present. */
	public static final boolean TRANSACTIONS = ClassUtils
		.isPresent("org.springframework.transaction.annotation.Transactional", Classpath.class.getClassLoader());

	/** Whether Spring JDBC is present. */
	public static final boolean JDBC = ClassUtils.isPresent("org.springframework.jdbc.datasource.ConnectionHolder",
			Classpath.class.getClassLoader());

	/** Whether Hibernate and Spring's JPA support are present. */
	public static final boolean HIBERNATE = Stream
		.of("org.springframework.orm.jpa.EntityManagerHolder", "org.hibernate.Session")
		.allMatch((type) -> ClassUtils.isPresent(type, Classpath.class.getClassLoader()));

	private Classpath() {
	}

}
