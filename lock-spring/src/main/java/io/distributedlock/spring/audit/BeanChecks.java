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
 * The checks of each annotated bean. To add a kind of finding, add a function to the
 * list. Equal findings of several beans are reported once.
 */
public final class BeanChecks implements StartupCheck {

	private static final Logger logger = LoggerFactory.getLogger(BeanChecks.class);

	private final List<Function<AuditedBean, Stream<Finding>>> checks = List.of(Interception::checkPointcut,
			Interception::checkProxy, LifecycleMethods::check, LazyResults::check,
			FrameworkParameters::checkDataLoaders, IneffectiveAttributes::checkMessages, AdviceOrder::check,
			ReadOnlyTransactions::check, FrameworkParameters::checkObservers, IneffectiveAttributes::checkWaitTimes,
			FuturePropagation::check, ListenerConnections::check, EarlyProxies::check, JobChecks::check,
			oncePerClass(SelfCalls::check));

	@Override
	public Stream<Finding> check(Application application) {
		return application.beans().stream().flatMap((bean) -> check(bean).stream());
	}

	private List<Finding> check(AuditedBean bean) {
		List<Finding> findings = new ArrayList<>();
		this.checks.forEach((check) -> unlessUnloadable(bean.name(), () -> check.apply(bean).forEach(findings::add)));
		return findings;
	}

	/**
	 * Runs a step of the audit, unless the bean refers to a missing class. A lazy bean
	 * can have such a class.
	 */
	public static void unlessUnloadable(String beanName, Runnable step) {
		try {
			step.run();
		}
		catch (TypeNotPresentException | LinkageError | IllegalStateException ex) {
			if (ex instanceof IllegalStateException && !(ex.getCause() instanceof LinkageError)) {
				throw ex;
			}
			logger.debug("Bean '{}' refers to a missing class and is not checked completely", beanName, ex);
		}
	}

	private static Function<AuditedBean, Stream<Finding>> oncePerClass(Function<AuditedBean, List<Finding>> check) {
		// The kind of proxy decides which methods run on the bean itself.
		Map<List<?>, List<Finding>> classes = new ConcurrentHashMap<>();
		return (bean) -> classes
			.computeIfAbsent(List.of(bean.type(), bean.instance() instanceof Proxy), (key) -> check.apply(bean))
			.stream();
	}

}
