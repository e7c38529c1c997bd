package io.distributedlock.application.examples;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockStoreException;
import io.distributedlock.application.Servers;
import io.distributedlock.test.contract.Seeds;
import io.distributedlock.testsupport.ChildJvm;
import io.distributedlock.testsupport.TcpProxy;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.io.ClassPathResource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Three JVMs per store elect a leader, which is killed, stopped or disconnected in each
 * round. {@code -Dlock.test.rounds} sets the number of rounds. The drill compares
 * {@code System.nanoTime()} between processes, which share that clock on Linux.
 */
@Timeout(3600)
@EnabledOnOs(OS.LINUX)
class LeaderElectionDrill {

	private static final int ROUNDS = Integer.getInteger("lock.test.rounds", 100);

	@Test
	void leadersNeverOverlapAndTokensRise() throws Exception {
		long seed = Seeds.fresh();
		String schema = new ClassPathResource("io/distributedlock/store/jdbc/schema-postgresql.sql")
			.getContentAsString(StandardCharsets.UTF_8);
		Servers.POSTGRES.query(schema.replace("@@table@@", "distributed_lock"));
		int database = Servers.POSTGRES.port();
		Cluster redis = new Cluster("Redis", Servers.REDIS.port(), String::valueOf, seed);
		Cluster postgres = new Cluster("PostgreSQL", database,
				(port) -> Servers.POSTGRES.url().replace(":" + database, ":" + port), seed);
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<Void> result : threads.invokeAll(List.of(redis, postgres))) {
				result.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

	private static ConditionFactory eventually() {
		return await().pollInSameThread().pollInterval(Duration.ofMillis(25)).atMost(Duration.ofMinutes(1));
	}

	private enum Event {

		KILL, GRACEFUL_STOP, CLOSED_CONNECTIONS, SILENT_CONNECTIONS

	}

	private record Term(Cluster.Member member, long token, long first, AtomicLong last) {
	}

	private static final class Cluster implements Callable<Void> {

		private final List<Member> members = new ArrayList<>();

		private final List<Term> terms = new CopyOnWriteArrayList<>();

		private final Map<Event, List<Long>> takeovers = new TreeMap<>();

		private final String name;

		private final int port;

		private final IntFunction<String> address;

		private final List<Event> events = new ArrayList<>();

		Cluster(String name, int port, IntFunction<String> address, long seed) {
			this.name = name;
			this.port = port;
			this.address = address;
			IntStream.range(0, ROUNDS)
				.forEach((round) -> this.events.add(Event.values()[round % Event.values().length]));
			Collections.shuffle(this.events, new Random(seed));
		}

		@Override
		public Void call() throws IOException {
			try (AnnotationConfigApplicationContext observer = LeaderCandidate
				.createContext(this.address.apply(this.port), "observer")) {
				observer.refresh();
				LockInspector inspector = observer.getBean(LockInspector.class);
				for (Event event : this.events) {
					while (this.members.size() < 3) {
						this.members.add(new Member());
					}
					// Six JVMs start together before the first round.
					eventually().atMost(Duration.ofMinutes(3))
						.ignoreExceptionsInstanceOf(LockStoreException.class)
						.until(() -> inspector.find(LockKey.of("leader"), null).filter(this::isComplete).isPresent());
					round(event);
				}
			}
			finally {
				this.members.forEach(Member::kill);
			}
			verify();
			return null;
		}

		/** Returns whether one member works and both others wait in the store. */
		private boolean isComplete(StoredLock lock) {
			return !this.terms.isEmpty() && latest().member().id.equals(lock.instance())
					&& this.members.stream()
						.allMatch((member) -> member == latest().member() || lock.queue()
							.stream()
							.anyMatch((entry) -> entry.alive() && entry.instance().equals(member.id)));
		}

		private Term latest() {
			return this.terms.get(this.terms.size() - 1);
		}

		private void round(Event event) {
			Member leader = latest().member();
			long start = System.nanoTime();
			switch (event) {
				case KILL -> leader.kill();
				case GRACEFUL_STOP -> leader.toggleContext();
				case CLOSED_CONNECTIONS -> leader.proxy.disconnect();
				case SILENT_CONNECTIONS -> leader.proxy.holdTraffic();
			}
			eventually().until(() -> latest().member() != leader);
			this.takeovers.computeIfAbsent(event, (key) -> new ArrayList<>())
				.add(TimeUnit.NANOSECONDS.toMillis(latest().first() - start));
			switch (event) {
				case KILL -> this.members.remove(leader);
				case GRACEFUL_STOP -> leader.toggleContext();
				case CLOSED_CONNECTIONS -> leader.proxy.restore();
				case SILENT_CONNECTIONS -> leader.proxy.resume();
			}
		}

		private void verify() {
			List<Term> ordered = this.terms.stream().sorted(Comparator.comparingLong(Term::first)).toList();
			assertThat(ordered).hasSizeGreaterThan(ROUNDS).extracting(Term::token).isSorted().doesNotHaveDuplicates();
			for (int i = 1; i < ordered.size(); i++) {
				assertThat(ordered.get(i).first()).as("start of term %d on %s", i, this.name)
					.isGreaterThan(ordered.get(i - 1).last().get());
			}
			System.out.println(this.name + ": " + ordered.size() + " terms in " + ROUNDS + " rounds");
			this.takeovers.forEach((event, times) -> System.out
				.println(this.name + ": takeovers in ms after " + event + ": " + times.stream().sorted().toList()));
		}

		private final class Member {

			private final String id = UUID.randomUUID().toString();

			private final TcpProxy proxy = new TcpProxy(Cluster.this.port);

			private final Map<Long, Term> ownTerms = new HashMap<>();

			private final Process process;

			private final CompletableFuture<Void> output;

			Member() throws IOException {
				this.process = ChildJvm
					.of(LeaderCandidate.class, Cluster.this.address.apply(this.proxy.port()), this.id)
					.redirectError(ProcessBuilder.Redirect.INHERIT)
					.start();
				this.output = CompletableFuture.runAsync(() -> this.process.inputReader().lines().forEach(this::read),
						(task) -> new Thread(task).start());
			}

			private void read(String line) {
				if (!line.startsWith("work ")) {
					System.out.println(line);
					return;
				}
				String[] fields = line.split(" ");
				long time = Long.parseLong(fields[2]);
				this.ownTerms.computeIfAbsent(Long.valueOf(fields[1]), (token) -> {
					Term term = new Term(this, token, time, new AtomicLong());
					Cluster.this.terms.add(term);
					return term;
				}).last().set(time);
			}

			void toggleContext() {
				new PrintWriter(this.process.outputWriter(), true).println();
			}

			void kill() {
				// Unlike the process, its handle leaves the remaining output readable.
				this.process.toHandle().destroyForcibly();
				this.output.join();
				this.proxy.close();
			}

		}

	}

}
