package io.distributedlock.boot.autoconfigure.engine;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * How an application reserves a client bean for locks.
 */
public final class DedicatedClients {

	private DedicatedClients() {
	}

	/**
	 * Returns whether injection points without a qualifier can receive a bean.
	 * @param definition the definition of the bean
	 * @return false only if it is declared with {@code defaultCandidate = false}
	 */
	public static boolean isDefaultCandidate(BeanDefinition definition) {
		return !(definition instanceof AbstractBeanDefinition known) || known.isDefaultCandidate();
	}

	/**
	 * Returns the {@code @Bean} annotation for a dedicated client, as source code.
	 * @return the annotation
	 */
	public static String beanAnnotation() {
		return "@Bean(defaultCandidate = false)";
	}

	/**
	 * Describes the declaration of a dedicated client, for the end of a sentence.
	 * @param mark the simple name of the annotation that selects the client for locks
	 * @return the annotations
	 */
	public static String declaration(String mark) {
		return beanAnnotation() + " @" + mark;
	}

}
