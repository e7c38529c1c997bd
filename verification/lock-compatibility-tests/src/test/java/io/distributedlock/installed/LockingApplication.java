package io.distributedlock.installed;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Makes one locked call and prints the store that it used. It refers to no optional
 * dependency, so it runs on every class path.
 */
@EnableAutoConfiguration
public class LockingApplication {

	private final LockTemplate locks;

	public LockingApplication(LockTemplate locks) {
		this.locks = locks;
	}

	@DistributedLock(name = "stock", key = "#product", ttl = "10s", waitTime = "20s")
	public String buy(long product) {
		LockContext.assertHeld("stock");
		return this.locks.execute(LockRequest.of("stock", product), Lease::store);
	}

	public static void main(String[] args) {
		try (ConfigurableApplicationContext context = SpringApplication.run(LockingApplication.class, args)) {
			String store = context.getBean(LockingApplication.class).buy(ProcessHandle.current().pid());
			System.out.println("Locked in " + store + ".");
		}
		System.exit(0);
	}

}
