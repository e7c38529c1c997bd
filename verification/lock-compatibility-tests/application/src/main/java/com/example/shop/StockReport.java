package com.example.shop;

import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.RunOn;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * A job that one instance runs.
 */
@Component
public class StockReport {

	private final AtomicInteger runs = new AtomicInteger();

	@Scheduled(fixedDelay = 100)
	@DistributedLock(name = "report", runOn = RunOn.ONE_INSTANCE)
	public void run() {
		this.runs.incrementAndGet();
	}

	public int runs() {
		return this.runs.get();
	}

}
