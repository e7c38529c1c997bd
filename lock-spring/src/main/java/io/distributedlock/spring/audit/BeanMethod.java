package io.distributedlock.spring.audit;

import java.lang.reflect.Method;

/**
 * A method as it runs on a bean.
 *
 * @param type the class of the bean
 * @param method the most specific method of that class
 */
record BeanMethod(Class<?> type, Method method) {

	@Override
	public String toString() {
		return this.type.getSimpleName() + "." + this.method.getName();
	}

}
