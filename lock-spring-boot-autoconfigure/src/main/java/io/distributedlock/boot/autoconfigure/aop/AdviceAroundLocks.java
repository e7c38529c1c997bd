package io.distributedlock.boot.autoconfigure.aop;

import java.util.List;
import java.util.concurrent.Future;

import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.async.CallerScope;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AspectJPrecedenceInformation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.Pointcuts;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.util.ClassUtils;
import org.springframework.validation.beanvalidation.MethodValidationInterceptor;

/**
 * Puts advice around the lock that other libraries have made for the innermost places,
 * where transactions are: retries, of which each has to take the lock anew, and the
 * validation of arguments, since who asks for nonsense takes no lock.
 * <p>
 * Of retries only those move that have the order that their library gives them; an order
 * that the application has chosen counts. The validation stays where it is, since its
 * look at the result may have to roll a transaction back; what is added checks the
 * arguments alone.
 * <p>
 * It has no order, so it runs after all post-processors that have one, and finds their
 * advice.
 */
public final class AdviceAroundLocks implements SmartInstantiationAwareBeanPostProcessor, BeanFactoryAware {

	private static final String RESILIENCE4J = "io.github.resilience4j.";

	private static final int ORDER_OF_RESILIENCE4J = Ordered.LOWEST_PRECEDENCE - 5;

	private static final String SPRING_RETRY = "org.springframework.retry.annotation.RetryConfiguration";

	private static final int ORDER_OF_SPRING_RETRY = Ordered.LOWEST_PRECEDENCE - 1;

	// A caller cannot wait for an @Async method that returns no future, so that method
	// must not re-enter the caller's locks.
	private static final MethodInterceptor ASYNC_SUBMISSION = (
			call) -> Future.class.isAssignableFrom(call.getMethod().getReturnType()) ? call.proceed()
					: CallerScope.withholdOwner(call);

	private @Nullable BeanFactory beanFactory;

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		return postProcessAfterInitialization(bean, beanName);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof Advised advised && !advised.isFrozen()) {
			List<Advisor> advisors = List.of(advised.getAdvisors());
			for (int i = 0; i < advisors.size(); i++) {
				if (advisors.get(i) instanceof DefaultDistributedLockAdvisor lock) {
					arrange(advised, lock, i, advisors.subList(i + 1, advisors.size()));
					break;
				}
			}
			for (Advisor advisor : advisors) {
				if (advisor instanceof AsyncAnnotationAdvisor async) {
					advised.addAdvisor(advised.indexOf(async),
							new DefaultPointcutAdvisor(async.getPointcut(), ASYNC_SUBMISSION));
				}
			}
		}
		return bean;
	}

	private void arrange(Advised advised, DefaultDistributedLockAdvisor lock, int position, List<Advisor> behind) {
		int next = position;
		for (Advisor advisor : behind) {
			// Others may make their advice when they are asked, which would be too early.
			if (advisor instanceof DefaultPointcutAdvisor validation
					&& validation.getAdvice() instanceof MethodValidationInterceptor interceptor) {
				advised.addAdvisor(next++,
						new DefaultPointcutAdvisor(Pointcuts.intersection(lock.getPointcut(), validation.getPointcut()),
								new ArgumentValidation(interceptor)));
			}
		}
		for (Advisor advisor : behind) {
			if (isRetry(advisor)) {
				advised.removeAdvisor(advisor);
				advised.addAdvisor(next++, advisor);
			}
		}
	}

	private boolean isRetry(Advisor advisor) {
		if (advisor instanceof AspectJPrecedenceInformation aspect) {
			return aspect.getOrder() == ORDER_OF_RESILIENCE4J && isRetryAspect(aspect.getAspectName());
		}
		return advisor instanceof Ordered ordered && ordered.getOrder() == ORDER_OF_SPRING_RETRY
				&& ClassUtils.getUserClass(advisor).getName().equals(SPRING_RETRY);
	}

	private boolean isRetryAspect(String beanName) {
		Class<?> type = (this.beanFactory != null) ? this.beanFactory.getType(beanName) : null;
		return type != null && type.getName().startsWith(RESILIENCE4J)
				&& ClassUtils.getUserClass(type).getSimpleName().equals("RetryAspect");
	}

}
