package io.distributedlock.boot.autoconfigure.restart;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

import io.distributedlock.test.outage.Freezer;
import io.distributedlock.testsupport.ChildJvm;

import static org.awaitility.Awaitility.await;

/**
 * A {@link Shop} in its own JVM, which can be frozen.
 */
final class ShopProcess implements AutoCloseable {

	private final Process process;

	private final PrintStream input;

	private final Queue<String> output = new ConcurrentLinkedQueue<>();

	ShopProcess(String client, List<String> properties) throws IOException {
		String[] arguments = Stream.concat(Stream.of(client), properties.stream()).toArray(String[]::new);
		this.process = ChildJvm.of(Shop.class, arguments).redirectError(ProcessBuilder.Redirect.INHERIT).start();
		this.input = new PrintStream(this.process.getOutputStream(), true);
		Thread.ofPlatform().daemon().start(() -> this.process.inputReader().lines().forEach(this.output::add));
		take("READY");
	}

	/**
	 * Begins a sale, and returns whether it has acquired the lock and read the stock.
	 */
	boolean begin(int product) {
		this.input.println(product);
		return take("(PAYING|ENDED) .*").startsWith("PAYING");
	}

	/**
	 * Lets the sale continue as soon as the process runs.
	 */
	void pay() {
		this.input.println();
	}

	/**
	 * Returns "normally", or the exception that has ended the sale.
	 */
	String awaitEnd() {
		return take("ENDED .*").split(" ")[2];
	}

	void freeze() {
		Freezer.freeze(this.process.toHandle());
	}

	void thaw() {
		Freezer.thaw(this.process.toHandle());
	}

	private String take(String pattern) {
		String line = await(pattern).dontCatchUncaughtExceptions()
			.atMost(Duration.ofMinutes(3))
			.until(() -> this.output.stream().filter((text) -> text.matches(pattern)).findFirst(), Optional::isPresent)
			.orElseThrow();
		this.output.remove(line);
		return line;
	}

	@Override
	public void close() {
		this.process.destroyForcibly();
	}

}
