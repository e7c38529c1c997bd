package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * What {@code #root} means in an expression. The getters are those of the root object of
 * {@code @Cacheable}.
 *
 * @param method the method
 * @param target the bean
 * @param targetType its class. {@link ExpressionCheck} substitutes this property where an
 * expression uses {@code targetClass} as a {@code Class}
 * @param args the arguments
 */
public record LockExpressionRoot(Method method, @Nullable Object target, Class<?> targetType, @Nullable Object[] args) {

	public static final Set<String> PROPERTIES = Set.of("methodName", "targetClass", "args", "method", "target");

	public String methodName() {
		return this.method.getName();
	}

	public String targetClass() {
		return this.targetType.getSimpleName();
	}

	public String getMethodName() {
		return methodName();
	}

	public Method getMethod() {
		return this.method;
	}

	public @Nullable Object getTarget() {
		return this.target;
	}

	public @Nullable Object[] getArgs() {
		return this.args;
	}

}
