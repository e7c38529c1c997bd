package io.distributedlock.benchmarks.worker;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import com.sun.management.ThreadMXBean;
import io.distributedlock.benchmarks.client.LockClient;
import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.Load.Kind;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * One JVM of a contender. It first reports where it finds this library's classes. It then
 * replies to each {@link Turn} on its standard input with a {@link Tally} on its standard
 * output, and exits when the input ends.
 */
public final class Worker implements AutoCloseable {

	/** Distinguishes replies from the output of the JVM or a profiler. */
	public static final String REPLY = "reply ";

	private static final long KEYS_PER_JVM = 1_000_000_000_000L;

	private static final long TURN_TIMEOUT_SECONDS = 60;

	private final LockClient client;

	private final SharedMemory memory;

	private final int index;

	private final AtomicLong lastNewKey;

	/** The same threads run all turns, as those of a server's pool do. */
	private final List<ExecutorService> threads = new ArrayList<>();

	private final Map<Long, Long> allocatedByThread = new HashMap<>();

	private long compilerMillis;

	private boolean heldElsewhere;

	Worker(LockClient client, SharedMemory memory, int index) {
		this.client = client;
		this.memory = memory;
		this.index = index;
		this.lastNewKey = new AtomicLong((index + 1) * KEYS_PER_JVM);
	}

	/**
	 * Runs a worker.
	 * @param args the group, the library, the client, the server's port, the key prefix,
	 * the shared file, and the index of this JVM
	 */
	public static void main(String[] args) {
		serve(() -> {
			Contender contender = Contender.of(Library.valueOf(args[1]), Contender.Client.valueOf(args[2]));
			LockClient client = LockClient.connect(Group.valueOf(args[0]), contender, Integer.parseInt(args[3]),
					args[4]);
			Worker worker = new Worker(client, new SharedMemory(Path.of(args[5])), Integer.parseInt(args[6]));
			return (line) -> worker.run(Turn.parse(line)).toLine();
		});
	}

	static void serve(Callable<Responder> startup) {
		PrintStream replies = System.out;
		System.setOut(System.err);
		try {
			Responder responder = startup.call();
			URL library = ClassLoader.getSystemResource("io/distributedlock/engine/LockEngine.class");
			replies.println(REPLY + library);
			BufferedReader turns = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
			for (String line = turns.readLine(); line != null; line = turns.readLine()) {
				replies.println(REPLY + responder.replyTo(line));
			}
			System.exit(0);
		}
		catch (Throwable ex) {
			ex.printStackTrace();
			Runtime.getRuntime().halt(1);
		}
	}

	Tally run(Turn turn) throws Exception {
		if (turn.load().kind() == Kind.REJECTED && !this.heldElsewhere) {
			this.client.holdElsewhere(Caller.HELD_KEYS);
			this.heldElsewhere = true;
		}
		newlyAllocatedBytes();
		AtomicLong nextArrival = new AtomicLong(turn.start());
		List<Future<Tally>> running = new ArrayList<>();
		for (int thread = 0; thread < turn.load().threads(); thread++) {
			if (thread == this.threads.size()) {
				this.threads.add(Executors.newSingleThreadExecutor());
			}
			running.add(this.threads.get(thread).submit(() -> runThread(turn, nextArrival)));
		}
		// The tallies are added later, so that this thread is idle during the turn.
		List<Tally> tallies = new ArrayList<>();
		for (Future<Tally> thread : running) {
			tallies.add(thread.get(TURN_TIMEOUT_SECONDS, TimeUnit.SECONDS));
		}
		long ended = System.nanoTime();
		if (turn.load().kind() == Kind.NEW_KEYS) {
			this.client.awaitRelease(Caller.name(this.lastNewKey.get()));
		}
		long releaseNanos = System.nanoTime() - ended;
		long bytes = newlyAllocatedBytes();
		Tally total = new Tally();
		tallies.forEach(total::add);
		total.add(Count.RELEASE_NANOS, releaseNanos);
		total.add(Count.BYTES, bytes);
		this.client.cleanUp();
		long compiled = ManagementFactory.getCompilationMXBean().getTotalCompilationTime();
		total.add(Count.COMPILER_MILLIS, compiled - this.compilerMillis);
		this.compilerMillis = compiled;
		return total;
	}

	private Tally runThread(Turn turn, AtomicLong nextArrival) {
		ThreadMXBean bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
		long before = bean.getCurrentThreadAllocatedBytes();
		Tally tally = new Tally();
		// The histogram is large, and no part of the library's allocations.
		tally.add(Count.BYTES, before - bean.getCurrentThreadAllocatedBytes());
		Caller.sleepUntil(turn.start());
		try {
			if (turn.load().rate() > 0) {
				new Caller(this.client, this.memory, this.lastNewKey, turn, tally).loopAtRate(nextArrival);
			}
			else if (turn.load().kind() != Kind.WAKE_UP) {
				new Caller(this.client, this.memory, this.lastNewKey, turn, tally).loop();
			}
			else if (this.index == 0) {
				new WakeUp(this.client, this.memory, turn, tally).hold();
			}
			else {
				new WakeUp(this.client, this.memory, turn, tally).waitForHolder();
			}
		}
		catch (Exception ex) {
			ex.printStackTrace();
			tally.add(Count.ERRORS, 1);
		}
		return tally;
	}

	/**
	 * Returns what the live threads have allocated since the previous call.
	 */
	private long newlyAllocatedBytes() {
		ThreadMXBean bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
		long[] ids = bean.getAllThreadIds();
		long[] bytes = bean.getThreadAllocatedBytes(ids);
		long sum = 0;
		for (int i = 0; i < ids.length; i++) {
			sum += Math.max(0, bytes[i] - this.allocatedByThread.getOrDefault(ids[i], 0L));
			this.allocatedByThread.put(ids[i], bytes[i]);
		}
		return sum;
	}

	@Override
	public void close() {
		this.threads.forEach(ExecutorService::shutdownNow);
	}

	/**
	 * Runs the request in a line from the driver.
	 */
	interface Responder {

		String replyTo(String line) throws Exception;

	}

}
