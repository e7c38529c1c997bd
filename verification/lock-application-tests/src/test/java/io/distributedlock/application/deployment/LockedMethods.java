package io.distributedlock.application.deployment;

import io.distributedlock.spring.DistributedLock;

import org.springframework.jms.annotation.JmsListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * A listener, an asynchronous method and a request handler that wait for their locks.
 */
@EnableAsync
@RestController
class LockedMethods {

	private final Worker worker;

	LockedMethods(Worker worker) {
		this.worker = worker;
	}

	@JmsListener(destination = "${distributed-lock.instance-id}")
	@DistributedLock(name = "listener", waitTime = "60s")
	public void listen() {
		this.worker.run(Work.LISTENER);
	}

	@Async
	@DistributedLock(name = "async", waitTime = "60s")
	public void runAsynchronously() {
		this.worker.run(Work.ASYNC_METHOD);
	}

	@GetMapping("/work")
	@DistributedLock(name = "request", waitTime = "60s")
	public void handleRequest() {
		this.worker.run(Work.REQUEST);
	}

}
