package io.distributedlock.sample.unlocked;

import java.util.List;
import java.util.UUID;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.sample.ratelimit.RateLimit;
import io.distributedlock.sample.shop.Problems;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.context.support.AnnotationConfigWebApplicationContext;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;

/**
 * Serves the systems once more, from a context that has transactions and caches but not
 * the starter. So {@code @DistributedLock} means nothing there, and the systems need no
 * switch. The context is made at the first request.
 */
final class UnlockedServlet extends DispatcherServlet {

	private static final long serialVersionUID = 1L;

	private final transient ConfigurableApplicationContext application;

	UnlockedServlet(ConfigurableApplicationContext application) {
		this.application = application;
	}

	@Override
	protected WebApplicationContext createWebApplicationContext(@Nullable ApplicationContext parent) {
		// Without a parent, whose advisors would be applied here, too.
		AnnotationConfigWebApplicationContext context = new AnnotationConfigWebApplicationContext();
		context.setClassLoader(this.application.getClassLoader());
		context.getEnvironment().merge(this.application.getEnvironment());
		context.register(Systems.class, Problems.class);
		context.addBeanFactoryPostProcessor(this::lendBeans);
		configureAndRefreshWebApplicationContext(context);
		return context;
	}

	private void lendBeans(ConfigurableListableBeanFactory beans) {
		// Not as beans, which this context would stop when it is closed.
		for (Class<?> type : List.of(JdbcClient.class, TransactionTemplate.class, RedisConnectionFactory.class,
				DataRedisConnectionDetails.class)) {
			beans.registerResolvableDependency(type, this.application.getBean(type));
		}
		beans.registerSingleton("transactionManager", this.application.getBean(PlatformTransactionManager.class));
		beans.registerSingleton("noFence", (Fence) (name, key) -> 0);
		RateLimit shared = this.application.getBean(RateLimit.class);
		beans.registerSingleton("limitOfThisInstance",
				new RateLimit(shared.requests(), shared.window(), shared.keyPrefix() + "-" + UUID.randomUUID()));
	}

	/** No {@code @Configuration}, or the application would find it as well. */
	@EnableWebMvc
	@EnableTransactionManagement
	@ComponentScan({ "io.distributedlock.sample.account", "io.distributedlock.sample.saga",
			"io.distributedlock.sample.transfer", "io.distributedlock.sample.doublesubmit",
			"io.distributedlock.sample.ratelimit", "io.distributedlock.sample.catalog",
			"io.distributedlock.sample.statistics" })
	static class Systems {

	}

}
