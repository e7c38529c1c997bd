package io.distributedlock.benchmarks.worker;

import java.lang.management.ManagementFactory;

import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.shop.SaleApplication;

/**
 * A JVM with one instance of the shop. Its load arrives over HTTP.
 */
public final class ShopWorker {

	/** The line that requests the HTTP port. */
	public static final String PORT = "port";

	/** The line that requests the total time of the JIT compiler, in milliseconds. */
	public static final String COMPILER_MILLIS = "compiler";

	private ShopWorker() {
	}

	/**
	 * Runs a worker.
	 * @param args the arguments of {@link Worker#main}, with a JDBC URL as the prefix
	 */
	public static void main(String[] args) {
		Worker.serve(() -> {
			int port = SaleApplication.start(Integer.parseInt(args[3]), args[4], Group.valueOf(args[0]).isDatabase());
			return (line) -> Long.toString(
					PORT.equals(line) ? port : ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
		});
	}

}
