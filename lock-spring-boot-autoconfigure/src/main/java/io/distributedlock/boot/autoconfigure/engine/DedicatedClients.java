package io.distributedlock.boot.autoconfigure.engine;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.util.ClassUtils;

/**
 * How an application reserves a client bean for locks. {@code defaultCandidate} exists
 * since Spring Boot 3.4. On earlier versions, every such bean replaces the one that
 * Spring Boot would create.
 */
public final class DedicatedClients {

	private static final boolean DEFAULT_CANDIDATES = ClassUtils.hasMethod(AbstractBeanDefinition.class,
			"isDefaultCandidate");

	private DedicatedClients() {
	}

	/**
	 * Returns whether injection points without a qualifier can receive a bean.
	 * @param definition the definition of the bean
	 * @return false only if it is declared with {@code defaultCandidate = false}
	 */
	public static boolean isDefaultCandidate(BeanDefinition definition) {
		return !DEFAULT_CANDIDATES || !(definition instanceof AbstractBeanDefinition known)
				|| known.isDefaultCandidate();
	}

	/**
	 * Returns the {@code @Bean} annotation for a dedicated client, as source code.
	 * @return an annotation that compiles on the running version of Spring Boot
	 */
	public static String beanAnnotation() {
		return DEFAULT_CANDIDATES ? "@Bean(defaultCandidate = false)" : "@Bean";
	}

	/**
	 * Describes the declaration of a dedicated client, for the end of a sentence.
	 * @param mark the simple name of the annotation that selects the client for locks
	 * @return the annotations, and what else the running version of Spring Boot requires
	 */
	public static String declaration(String mark) {
		return beanAnnotation() + " @" + mark + (DEFAULT_CANDIDATES ? ""
				: " (if the application needs its own bean of this type, declare that one with @Bean @Primary)");
	}

}
