package io.distributedlock.sample.unlocked;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.sample.fencing.Fence;

import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;

/**
 * The two ways to take protection away from the systems.
 */
@Configuration(proxyBeanMethods = false)
class UnlockedConfiguration {

	@Bean
	ServletRegistrationBean<UnlockedServlet> unlockedServlet(ConfigurableApplicationContext application) {
		return new ServletRegistrationBean<>(new UnlockedServlet(application), "/unlocked/*");
	}

	/** Lets every token in, so that the lock alone keeps callers apart. */
	@Bean
	@Primary
	@ConditionalOnBooleanProperty(name = "seckill.fence", havingValue = false)
	Fence openFence() {
		return (name, key) -> LockContext.current(LockKey.of(name, key)).orElseThrow().fencingToken();
	}

}
