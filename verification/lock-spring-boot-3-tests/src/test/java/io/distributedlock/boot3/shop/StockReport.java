package io.distributedlock.boot3.shop;

import java.util.concurrent.atomic.AtomicInteger;

import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * A job of ShedLock's.
 */
@Component
public class StockReport {

	private final AtomicInteger runs = new AtomicInteger();

	@Scheduled(fixedDelay = 100)
	@SchedulerLock(name = "report")
	public void run() {
		LockAssert.assertLocked();
		this.runs.incrementAndGet();
	}

	public int runs() {
		return this.runs.get();
	}

}
