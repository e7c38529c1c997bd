package io.distributedlock.boot3.shop;

import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.EnableScheduling;

/**
 * The application. Any number of instances sell from one stock.
 */
@SpringBootApplication
@EnableCaching
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1m")
public class ShopApplication {

	@Bean
	TaskDecorator lockTaskDecorator() {
		return (task) -> task;
	}

}
