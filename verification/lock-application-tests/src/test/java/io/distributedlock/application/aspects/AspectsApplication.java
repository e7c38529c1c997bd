package io.distributedlock.application.aspects;

import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.store.redis.server.RedisServerProcess;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.task.TaskDecorator;

/**
 * An application with the aspects of Micrometer and Resilience4j, and no database.
 */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfigurationWithoutDatabase
@EnableAspectJAutoProxy(proxyTargetClass = true, exposeProxy = true)
class AspectsApplication {

	@Bean
	TaskDecorator lockTaskDecorator() {
		return (task) -> task;
	}

	static ConfigurableApplicationContext start(RedisServerProcess redis, Class<?>... beans) {
		return new SpringApplicationBuilder(AspectsApplication.class).sources(beans)
			.web(WebApplicationType.NONE)
			.run("--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + redis.port(),
					"--distributed-lock.store=redis", "--management.observations.annotations.enabled=true",
					"--resilience4j.timelimiter.configs.default.timeout-duration=2ms",
					"--resilience4j.timelimiter.instances.patient.timeout-duration=10s",
					"--resilience4j.retry.configs.default.max-attempts=3",
					"--resilience4j.retry.configs.default.wait-duration=1ms", "--spring.main.banner-mode=off");
	}

}
