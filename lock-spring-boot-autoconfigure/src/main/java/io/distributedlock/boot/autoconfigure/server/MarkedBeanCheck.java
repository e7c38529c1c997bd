package io.distributedlock.boot.autoconfigure.server;

import java.lang.annotation.Annotation;
import java.util.List;
import java.util.Optional;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.spelling.LockValues;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Refuses a bean that was made for locks and that everything else uses too: Spring Boot
 * makes none of its own beside a bean that anybody can ask for, and nothing would tell
 * that its properties are ignored. Runs before any bean is made, so that no table is
 * migrated in the wrong place.
 *
 * @param type type of the bean
 * @param mark what marks one for locks
 * @param properties those of Spring Boot's own bean that say where its server is
 * @param user type of a bean that Spring Boot makes if it knows which one to use
 * @param users who would use the bean as well
 */
public record MarkedBeanCheck(Class<?> type, Class<? extends Annotation> mark, List<String> properties, Class<?> user,
		String users) implements BeanFactoryPostProcessor {

	private static final Logger logger = LoggerFactory.getLogger(MarkedBeanCheck.class);

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
		List<ServerBean> all = ServerBean.find(beans, this.type, this.mark);
		for (ServerBean bean : all) {
			if (bean.marked() && !bean.injected()) {
				throw new LockStoreSetupException(
						subject(bean) + " is not an autowire candidate, so the lock store cannot use it.", remedy());
			}
		}
		List<ServerBean> open = all.stream().filter(ServerBean::open).toList();
		Optional<ServerBean> marked = open.stream().filter(ServerBean::marked).findFirst();
		if (marked.isEmpty() || open.stream().anyMatch(ServerBean::primary)) {
			return;
		}
		if (open.size() == 1) {
			refuseIfMeantForLocks(marked.get(),
					beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class));
		}
		else if (open.size() == 2 && beans.getBeanNamesForType(this.user, true, false).length == 0) {
			logger.warn("{} is one of two candidates, so Spring Boot uses neither and does not create a {}. {}",
					subject(marked.get()), this.user.getSimpleName(), remedy());
		}
	}

	private void refuseIfMeantForLocks(ServerBean bean, Environment environment) {
		this.properties.stream()
			.filter((property) -> LockValues.hasElements(environment, property))
			.findFirst()
			.ifPresent((property) -> {
				throw new LockStoreSetupException(
						subject(bean) + " is the only bean of its type. Spring Boot therefore"
								+ " does not create another one, although " + property + " is set. " + this.users
								+ " would use this bean as well.",
						remedy() + " If the whole application should use this bean, add @Primary to it instead.");
			});
	}

	private String subject(ServerBean bean) {
		return "The " + this.type.getSimpleName() + " bean '" + bean.name() + "', which is marked with @"
				+ this.mark.getSimpleName() + ",";
	}

	private String remedy() {
		return "To reserve the bean for locks, declare it with @Bean(defaultCandidate = false) @"
				+ this.mark.getSimpleName() + ".";
	}

}
