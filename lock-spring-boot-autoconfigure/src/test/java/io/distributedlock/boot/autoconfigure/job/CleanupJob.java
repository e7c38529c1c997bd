package io.distributedlock.boot.autoconfigure.job;

import io.distributedlock.spring.DistributedLock;

import org.springframework.scheduling.annotation.Scheduled;

/**
 * A job whose bean, method, lock and schedule equal those of a class in another package.
 */
public class CleanupJob {

	@Scheduled(cron = "0 0 12 * * *", zone = "UTC")
	@DistributedLock
	public void run() {
	}

}
