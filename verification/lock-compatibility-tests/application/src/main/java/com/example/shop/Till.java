package com.example.shop;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * An instance that takes one lock again and again, and writes down when it had it.
 */
public final class Till {

	private Till() {
	}

	/**
	 * Runs for some seconds.
	 * @param args the file to write, the seconds, and arguments of the application
	 */
	public static void main(String[] args) throws Exception {
		String[] arguments = Arrays.copyOfRange(args, 2, args.length);
		try (ConfigurableApplicationContext application = SpringApplication.run(ShopApplication.class, arguments);
				PrintStream out = new PrintStream(args[0])) {
			LockTemplate locks = application.getBean(LockTemplate.class);
			LockRequest request = LockRequest.of("till", "1").withWaitTime(Duration.ofSeconds(20));
			long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(args[1]));
			while (System.nanoTime() < end) {
				try (Lease lease = locks.acquire(request)) {
					long from = System.nanoTime();
					Thread.sleep(1);
					out.println(from + " " + System.nanoTime() + " " + lease.fencingToken() + " "
							+ SpringBootVersion.getVersion());
				}
			}
		}
	}

}
