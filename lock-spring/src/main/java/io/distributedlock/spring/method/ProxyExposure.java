package io.distributedlock.spring.method;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.util.ClassUtils;

/**
 * Makes the proxy of a call the one that {@code AopContext.currentProxy()} returns on
 * this thread.
 * <p>
 * Only a proxy of Spring can set it. But the handler of a JDK proxy sets the object that
 * it is told it was called on, so one that only proceeds is lent to all others.
 */
public final class ProxyExposure implements MethodInterceptor {

	private static final Method PROCEED = ClassUtils.getMethod(MethodInterceptor.class, "invoke",
			MethodInvocation.class);

	private static final InvocationHandler EXPOSING = exposing();

	private static InvocationHandler exposing() {
		ProxyFactory factory = new ProxyFactory();
		factory.setInterfaces(MethodInterceptor.class);
		factory.setTarget((MethodInterceptor) MethodInvocation::proceed);
		factory.setExposeProxy(true);
		return Proxy.getInvocationHandler(factory.getProxy(ProxyExposure.class.getClassLoader()));
	}

	/**
	 * Tells native images of the proxy that is lent.
	 */
	public static void registerHints(RuntimeHints hints) {
		hints.proxies().registerJdkProxy(AopProxyUtils.completeJdkProxyInterfaces(MethodInterceptor.class));
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		return EXPOSING.invoke(((ProxyMethodInvocation) invocation).getProxy(), PROCEED, new Object[] { invocation });
	}

}
