package io.distributedlock.engine;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockListener;
import io.distributedlock.LockRequest;
import io.distributedlock.LossReason;
import io.distributedlock.engine.time.Scheduler;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.InMemoryLockServer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that the long-lived threads work again after the heap of their JVM was full.
 */
@Tag("all")
class FullHeapTests {

	@Test
	void renewalsDeadlinesAndPeriodicTasksResume(@TempDir Path directory) throws Exception {
		Path output = directory.resolve("output.txt");
		Process child = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-Xmx24m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-cp",
				System.getProperty("java.class.path"), Application.class.getName())
			.redirectErrorStream(true)
			.redirectOutput(output.toFile())
			.start();
		try {
			assertThat(child.waitFor(2, TimeUnit.MINUTES)).isTrue();
			assertThat(child.exitValue()).as(Files.readString(output)).isZero();
		}
		finally {
			child.destroyForcibly().waitFor();
		}
	}

	static final class Application {

		private static volatile Object @Nullable [] rows;

		private Application() {
		}

		public static void main(String[] args) throws InterruptedException {
			BlockingQueue<Object> ticks = new LinkedBlockingQueue<>();
			BlockingQueue<Object> checks = new LinkedBlockingQueue<>();
			BlockingQueue<Object> renewals = new LinkedBlockingQueue<>();
			new Scheduler().newTimer("timer").scheduleWithFixedDelay(() -> ticks.add(1), 0, 100, TimeUnit.MILLISECONDS);
			new DeadlineWatch("deadlines", "test", (sent) -> StoreFailures.closed("late", sent),
					(sent) -> StoreFailures.closed("closed", sent), (now) -> checks.add(now) ? 100_000_000 : 0)
				.start();
			LockEngine engine = LockEngine.builder()
				.store(InMemoryLockServer.builder().build().connect("test"))
				.listener(new LockListener() {

					@Override
					public void onRenewals(String store, int renewed, int refused, int failed) {
						renewals.add(renewed);
					}

				})
				.build();
			List<BlockingQueue<Object>> events = List.of(ticks, checks, renewals);
			// A class that is first used while the heap is full stays unusable.
			LossReason.values();
			holdUntilNext(engine, "before", events);
			for (int round = 0; round < 10; round++) {
				fill(1024);
				fill(1);
				// Each thread must become active while the heap is full.
				Thread.sleep(200);
			}
			rows = null;
			holdUntilNext(engine, "after", events);
		}

		private static void holdUntilNext(LockEngine engine, String name, List<BlockingQueue<Object>> events)
				throws InterruptedException {
			engine.acquire(LockRequest.of(name).withTtl(Duration.ofSeconds(3)));
			for (BlockingQueue<Object> queue : events) {
				queue.clear();
				assertThat(queue.poll(20, TimeUnit.SECONDS)).as("event %d %s", events.indexOf(queue), name).isNotNull();
			}
		}

		private static void fill(int size) {
			try {
				while (true) {
					Object[] more = new Object[size];
					more[0] = rows;
					rows = more;
				}
			}
			catch (OutOfMemoryError ex) {
				// No further array of this size fits.
			}
		}

	}

}
