package io.distributedlock.spring.audit;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All checks that the audit applies to a bean. To add a kind of finding, add a function
 * to the list. Equal findings of several beans are reported once.
 */
public final class BeanChecks {

	private static final Logger logger = LoggerFactory.getLogger(BeanChecks.class);

	private final List<Function<AuditedBean, Stream<Finding>>> checks = List.of(Interception::checkPointcut,
			Interception::checkProxy, LifecycleMethods::check, LazyResults::check, DataLoaders::check,
			MessageCodes::check, AdviceOrder::check, ReadOnlyTransactions::check, ResponseObservers::check,
			WaitTimes::check, oncePerClass(SelfCalls::check));

	public List<Finding> check(AuditedBean bean) {
		List<Finding> findings = new ArrayList<>();
		for (Function<AuditedBean, Stream<Finding>> check : this.checks) {
			try {
				check.apply(bean).forEach(findings::add);
			}
			catch (TypeNotPresentException | LinkageError ex) {
				logger.debug("Bean '{}' refers to a missing class and is not checked completely", bean.name(), ex);
			}
		}
		return findings;
	}

	private static Function<AuditedBean, Stream<Finding>> oncePerClass(Function<AuditedBean, List<Finding>> check) {
		// The kind of proxy decides which methods run on the bean itself.
		Map<List<?>, List<Finding>> classes = new ConcurrentHashMap<>();
		return (bean) -> classes
			.computeIfAbsent(List.of(bean.type(), bean.instance() instanceof Proxy), (key) -> check.apply(bean))
			.stream();
	}

}
