package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.OuterAdvice;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.text.Printable;
import org.aopalliance.aop.Advice;

import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Finds advice that does not work outside the lock. A blocking transaction does, because
 * the release waits for its commit. A {@code @Cacheable} method may be outside, so that a
 * cache hit needs no lock.
 */
final class AdviceOrder {

	// By name, because their modules are optional.
	private static final String TRANSACTIONS = "org.springframework.transaction.interceptor.TransactionAspectSupport";

	private static final String JCACHE = "org.springframework.cache.jcache.interceptor.JCacheAspectSupport";

	private static final List<String> JCACHE_WRITES = List.of("javax.cache.annotation.CachePut",
			"javax.cache.annotation.CacheRemove", "javax.cache.annotation.CacheRemoveAll");

	private AdviceOrder() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		if (!bean.proxied() || !(bean.instance() instanceof Advised proxy)) {
			return Stream.empty();
		}
		List<PointcutAdvisor> outer = Arrays.stream(proxy.getAdvisors())
			.takeWhile((advisor) -> advisor != bean.advisor())
			.filter(PointcutAdvisor.class::isInstance)
			.map(PointcutAdvisor.class::cast)
			.toList();
		List<Finding> findings = new ArrayList<>();
		for (LockOperation operation : bean.operations().toList()) {
			outer.forEach((advisor) -> check(advisor, operation, bean.type(), findings));
			OuterAdvice.findDisabled(proxy, bean.advisor().getAdvice(), operation, bean.type())
				.forEach((annotation) -> findings.add(disabled(annotation, operation)));
		}
		return findings.stream();
	}

	private static void check(PointcutAdvisor outer, LockOperation operation, Class<?> type, List<Finding> findings) {
		Advice advice = outer.getAdvice();
		if (operation.style() != MethodStyle.BLOCKING && ReturnTypes.isSubtype(advice.getClass(), TRANSACTIONS)
				&& outer.getPointcut().getClassFilter().matches(type)
				&& outer.getPointcut().getMethodMatcher().matches(operation.method(), type)) {
			findings.add(outsideTheLock(operation, "@EnableTransactionManagement", "the transaction",
					"the next holder could read the data before the commit"));
		}
		if (writesCache(advice, operation.method(), type)) {
			findings.add(outsideTheLock(operation, "@EnableCaching", "the update or eviction of the cache",
					"the cache could keep a stale value"));
		}
	}

	private static boolean writesCache(Advice advice, Method method, Class<?> type) {
		if (advice instanceof CacheAspectSupport caching) {
			CacheOperationSource source = caching.getCacheOperationSource();
			Collection<CacheOperation> operations = (source != null) ? source.getCacheOperations(method, type) : null;
			return operations != null && !operations.stream().allMatch(CacheableOperation.class::isInstance);
		}
		return ReturnTypes.isSubtype(advice.getClass(), JCACHE) && JCACHE_WRITES.stream()
			.anyMatch(MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)::isPresent);
	}

	private static Finding outsideTheLock(LockOperation operation, String configuration, String work, String effect) {
		return Finding.error(operation.location(),
				"the order of " + configuration + " puts " + work + " outside the lock '"
						+ Printable.of(operation.name()) + "', so " + effect + ".",
				"Remove that order, or write " + configuration + "(order = DistributedLockAdvisor.ORDER + 1)."
						+ " If the advice is declared in another way, give its advisor that order.");
	}

	private static Finding disabled(String annotation, LockOperation operation) {
		return Finding.warning(operation.location(),
				"@" + ClassUtils.getShortName(annotation) + " has no effect, because the call returns before the lock '"
						+ Printable.of(operation.name()) + "' is acquired.",
				"Move that annotation to a synchronous method of another bean, and call it from the locked method.");
	}

}
