package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.ShopScenario;
import io.distributedlock.benchmarks.report.ShopResults.Sample;
import io.distributedlock.benchmarks.worker.ShopWorker;
import io.distributedlock.store.jdbc.server.PostgresServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Sends requests to two instances of the shop. All contenders share these JVMs, because
 * such an application needs minutes to warm up. Only a release has separate JVMs.
 */
public final class ShopDriver {

	static final Contender OURS = Contender.of(Library.OURS, Client.DEFAULT);

	static final Contender RELEASE = Contender.of(Library.RELEASE, Client.DEFAULT);

	private static final int INSTANCES = 2;

	private static final Duration WARM_UP_TURN = Duration.ofMillis(500);

	/** The compilers work in bursts, so a shorter period would end the warm-up early. */
	private static final Duration IDLE_PERIOD = Duration.ofSeconds(30);

	/** The share of that period below which the compilers count as idle. */
	private static final double COMPILER_SHARE = 0.02;

	private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);

	private static final String SCHEMA = """
			CREATE EXTENSION pg_stat_statements;
			CREATE TABLE product (id BIGINT PRIMARY KEY, sold BIGINT NOT NULL);
			INSERT INTO product SELECT generate_series(1, %s + 10000), 0;
			CREATE TABLE int_lock (lock_key CHAR(36), region VARCHAR(100), client_id CHAR(36),
				created_date TIMESTAMP NOT NULL, expired_after TIMESTAMP NOT NULL, PRIMARY KEY (lock_key, region));
			ANALYZE product
			""".formatted(ShopScenario.PRODUCTS);

	/** The server also counts the statements that bypass Hibernate. */
	private static final String STATEMENTS = "SELECT coalesce(sum(calls), 0) FROM pg_stat_statements"
			+ " WHERE query !~* '^(BEGIN|COMMIT|ROLLBACK)|pg_stat_statements'";

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final ShopOptions options;

	private final List<Server> servers;

	private final JdbcTemplate database;

	private final Shop current;

	private final Shop release;

	private long confirmedSales;

	private ShopDriver(ShopOptions options, Deque<Runnable> cleanUp) throws IOException, InterruptedException {
		this.options = options;
		cleanUp.push(this.threads::shutdownNow);
		Server redis = Server.start(Group.REDIS);
		cleanUp.push(redis.stop());
		Server postgres = Server.postgres(PostgresServer.start((builder) -> builder.setRegisterShutdownHook(false)
			.setServerConfig("shared_preload_libraries", "pg_stat_statements")));
		cleanUp.push(postgres.stop());
		this.servers = List.of(redis, postgres);
		SingleConnectionDataSource connection = new SingleConnectionDataSource(Group.POSTGRES.jdbcUrl(postgres.port()),
				true);
		cleanUp.push(connection::destroy);
		this.database = new JdbcTemplate(connection);
		this.database.execute(SCHEMA);
		Network toRedis = new Network(redis.port(), options.common().roundTrip());
		cleanUp.push(toRedis::close);
		Network toPostgres = new Network(postgres.port(), options.common().roundTrip());
		cleanUp.push(toPostgres::close);
		this.current = launch(OURS, toRedis, toPostgres, cleanUp);
		this.release = options.contenders().contains(RELEASE) ? launch(RELEASE, toRedis, toPostgres, cleanUp)
				: this.current;
	}

	private Shop launch(Contender version, Network toRedis, Network toPostgres, Deque<Runnable> cleanUp)
			throws IOException {
		Options common = this.options.common();
		Team team = new Team(version, this.options.database() ? Group.POSTGRES : Group.REDIS, toRedis.port(),
				Group.POSTGRES.jdbcUrl(toPostgres.port()),
				new ClassPath(System.getProperty("java.class.path"), common.release()), common, ShopWorker.class,
				Team.newSharedFile());
		cleanUp.push(team::stop);
		team.launch(INSTANCES);
		team.awaitLaunched();
		return new Shop(team, queryInstances(team, ShopWorker.PORT));
	}

	private Shop shop(Contender contender) {
		return contender.equals(RELEASE) ? this.release : this.current;
	}

	/**
	 * Runs the selected scenarios, and passes on each measured turn.
	 * @throws IllegalStateException if a request fails or a sale is lost
	 */
	public static void run(ShopOptions options, Consumer<Sample> results) throws IOException, InterruptedException {
		// By default, the HTTP client reuses only five connections to each instance.
		System.setProperty("http.maxConnections", "32");
		Deque<Runnable> cleanUp = new ConcurrentLinkedDeque<>();
		Runnable stop = () -> {
			// Each step is removed first, so that the shutdown hook does not repeat it.
			for (Runnable step = cleanUp.poll(); step != null; step = cleanUp.poll()) {
				step.run();
			}
		};
		Runtime.getRuntime().addShutdownHook(new Thread(stop));
		try {
			ShopDriver driver = new ShopDriver(options, cleanUp);
			driver.warmUp();
			driver.measure(results);
		}
		finally {
			stop.run();
		}
	}

	private void warmUp() throws IOException, InterruptedException {
		List<ShopScenario> scenarios = this.options.scenarios();
		long start = System.nanoTime();
		long nanos = 0;
		long compilerMillis = 0;
		for (int i = 0; System.nanoTime() - start < this.options.common().warmUp().toNanos(); i++) {
			ShopScenario scenario = scenarios.get(i % scenarios.size());
			for (Contender contender : ShopScenario.GROWTH.contains(scenario) ? List.of(OURS)
					: this.options.contenders()) {
				Sample sample = turn(scenario.forWarmUp(), contender, WARM_UP_TURN);
				nanos += sample.nanos();
				compilerMillis += sample.compilerMillis();
			}
			if (nanos >= IDLE_PERIOD.toNanos()) {
				double share = compilerMillis * 1e6 / nanos;
				System.out.printf("Warm-up after %.0f s: JIT %.1f %%%n", (System.nanoTime() - start) / 1e9,
						share * 100);
				if (share < COMPILER_SHARE) {
					return;
				}
				nanos = 0;
				compilerMillis = 0;
			}
		}
	}

	private void measure(Consumer<Sample> results) throws IOException, InterruptedException {
		List<ShopScenario> scenarios = this.options.scenarios();
		for (int round = 0; round < this.options.rounds(); round++) {
			System.out.println("Round " + (round + 1) + " of " + this.options.rounds());
			for (ShopScenario scenario : scenarios.stream()
				.filter((each) -> !ShopScenario.GROWTH.contains(each))
				.toList()) {
				for (Contender contender : Driver.rotate(this.options.contenders(), round)) {
					results.accept(turn(scenario, contender, this.options.common().turn()));
				}
			}
		}
		for (ShopScenario scenario : scenarios.stream().filter(ShopScenario.GROWTH::contains).toList()) {
			results.accept(turn(scenario, OURS, Duration.ZERO));
		}
	}

	private Sample turn(ShopScenario scenario, Contender contender, Duration length)
			throws IOException, InterruptedException {
		this.database.execute("SELECT pg_stat_statements_reset()");
		Team team = shop(contender).team();
		long compiled = compilerMillis(team);
		LongSupplier serverCpu = cpuTimer(this.servers.stream().flatMap((each) -> each.processes().stream()).toList());
		LongSupplier applicationCpu = cpuTimer(team.jvms(INSTANCES).stream().map(Process::toHandle).toList());
		LongSupplier driverCpu = cpuTimer(List.of(ProcessHandle.current()));
		long start = System.nanoTime();
		LongSummaryStatistics responses = load(scenario, contender, start + length.toNanos());
		Sample sample = new Sample(scenario.id(), contender, responses.getCount(), System.nanoTime() - start,
				responses.getSum(), applicationCpu.getAsLong(), serverCpu.getAsLong(), driverCpu.getAsLong(),
				compilerMillis(team) - compiled, queryDatabase(STATEMENTS));
		this.confirmedSales += sample.requests() * scenario.sales();
		long stored = queryDatabase("SELECT sum(sold) FROM product");
		if (stored != this.confirmedSales) {
			throw new IllegalStateException("%s %s: the shop has confirmed %d sales, but the database contains %d"
				.formatted(scenario.id(), contender.id(), this.confirmedSales, stored));
		}
		return sample;
	}

	/**
	 * Sends at least one request on each connection, and returns the response times.
	 */
	private LongSummaryStatistics load(ShopScenario scenario, Contender contender, long end)
			throws IOException, InterruptedException {
		Library library = contender.equals(RELEASE) ? Library.OURS : contender.library();
		List<Callable<LongSummaryStatistics>> callers = new ArrayList<>();
		for (int i = 0; i < scenario.connections(); i++) {
			URL url = URI
				.create("http://127.0.0.1:" + shop(contender).ports()[i % INSTANCES] + scenario.request(library))
				.toURL();
			callers.add(() -> requestUntil(url, end));
		}
		LongSummaryStatistics responses = new LongSummaryStatistics();
		for (Future<LongSummaryStatistics> caller : this.threads.invokeAll(callers)) {
			try {
				responses.combine(caller.get());
			}
			catch (ExecutionException ex) {
				throw new IllegalStateException(scenario.id() + " " + contender.id() + ": a request failed", ex);
			}
		}
		return responses;
	}

	private static LongSummaryStatistics requestUntil(URL url, long end) throws IOException {
		LongSummaryStatistics responses = new LongSummaryStatistics();
		do {
			long start = System.nanoTime();
			URLConnection connection = url.openConnection(Proxy.NO_PROXY);
			connection.setReadTimeout((int) REQUEST_TIMEOUT.toMillis());
			connection.setRequestProperty("Accept", "text/plain");
			try (InputStream body = connection.getInputStream()) {
				body.readAllBytes();
			}
			responses.accept(System.nanoTime() - start);
		}
		while (System.nanoTime() - end < 0);
		return responses;
	}

	/**
	 * Measures the processor time from now on. A process that exits is left out.
	 */
	private static LongSupplier cpuTimer(List<ProcessHandle> processes) {
		long[] before = Driver.cpuNanos(processes);
		return () -> {
			long[] after = Driver.cpuNanos(processes);
			return IntStream.range(0, after.length).mapToLong((i) -> Math.max(0, after[i] - before[i])).sum();
		};
	}

	private static long compilerMillis(Team team) throws IOException {
		return Arrays.stream(queryInstances(team, ShopWorker.COMPILER_MILLIS)).sum();
	}

	private static long[] queryInstances(Team team, String line) throws IOException {
		long[] replies = new long[INSTANCES];
		for (int i = 0; i < INSTANCES; i++) {
			Process jvm = team.jvms(INSTANCES).get(i);
			Team.send(jvm, line);
			replies[i] = Long.parseLong(team.reply(jvm));
		}
		return replies;
	}

	private long queryDatabase(String sql) {
		return Objects.requireNonNull(this.database.queryForObject(sql, Long.class));
	}

	private record Shop(Team team, long[] ports) {
	}

}
