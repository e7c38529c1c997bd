package io.distributedlock.sample.load;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.sample.load.Crowd.Click;
import io.distributedlock.sample.run.CurrentRun;
import io.distributedlock.sample.run.CurrentRun.Claim;
import io.distributedlock.sample.run.RunInProgressException;
import io.distributedlock.sample.shop.Product;
import io.distributedlock.sample.shop.ShopService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Service;

/**
 * Carries out load runs. Every purchase goes through HTTP, as a customer's would.
 */
@Service
class LoadRunner implements SmartLifecycle, DisposableBean {

	private static final Logger logger = LoggerFactory.getLogger(LoadRunner.class);

	private static final int KEPT_RUNS = 20;

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

	/** Longer than an order waits for its lock, so a working instance can respond. */
	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

	private static final Pattern PROBLEM_DETAIL = Pattern.compile("\"detail\":\"([^\"]*)\"");

	private final ShopService shop;

	private final CurrentRun currentRun;

	private final HttpClient http = HttpClient.newBuilder()
		.version(HttpClient.Version.HTTP_1_1)
		.connectTimeout(Duration.ofSeconds(2))
		.build();

	private final ConcurrentSkipListMap<Integer, LoadRun> runs = new ConcurrentSkipListMap<>();

	private volatile boolean running;

	private final AtomicInteger sequence = new AtomicInteger();

	private final ExecutorService coordinators = Executors
		.newThreadPerTaskExecutor(Thread.ofVirtual().name("load-run").factory());

	LoadRunner(ShopService shop, CurrentRun currentRun) {
		this.shop = shop;
		this.currentRun = currentRun;
	}

	/**
	 * Sets the stock and begins to storm.
	 * @param request what to do
	 * @return the run, under way
	 * @throws RunInProgressException if another run has not ended
	 */
	LoadRun start(RunRequest request) {
		Claim claim = this.currentRun.claim(CurrentRun.LOAD_TEST);
		try {
			return start(request, claim, claim::close);
		}
		catch (RuntimeException ex) {
			claim.close();
			throw ex;
		}
	}

	/**
	 * Starts a load test under an existing claim.
	 * @param beforeResult called before the result is visible, so that a client that has
	 * seen the result can start the next run
	 */
	LoadRun start(RunRequest request, Claim claim, Runnable beforeResult) {
		this.shop.open(request.productId(), request.stock());
		int number = this.sequence.incrementAndGet();
		LoadRun run = new LoadRun(Integer.toString(number), request);
		this.runs.put(number, run);
		while (this.runs.size() > KEPT_RUNS) {
			this.runs.pollFirstEntry();
		}
		this.coordinators.execute(() -> carryOut(run, claim, beforeResult));
		return run;
	}

	private void carryOut(LoadRun run, Claim claim, Runnable beforeResult) {
		RunRequest request = run.request();
		ExecutorService users = Executors.newFixedThreadPool(request.concurrency(),
				Thread.ofPlatform().daemon().name("user").factory());
		try {
			for (int i = 0; i < request.concurrency(); i++) {
				users.execute(() -> sendClicks(run));
			}
			users.shutdown();
			awaitUsers(users, run, claim);
		}
		catch (InterruptedException ex) {
			run.cancel();
			users.shutdownNow();
			Thread.currentThread().interrupt();
		}
		finally {
			Product product = productOf(run);
			beforeResult.run();
			run.end(product);
			RunView result = view(run);
			logger.info("Load test {} ended as {}: {}, {}", run.id(), result.state(), result.outcomes(), product);
		}
	}

	private static void awaitUsers(ExecutorService users, LoadRun run, Claim claim) throws InterruptedException {
		while (run.isRunning() && !users.awaitTermination(200, TimeUnit.MILLISECONDS)) {
			if (!claim.isHeld()) {
				run.fail(CurrentRun.LOST);
			}
		}
		if (!users.awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
			users.shutdownNow();
			// The interrupted threads record their requests as failed.
			users.close();
		}
	}

	private void sendClicks(LoadRun run) {
		try {
			for (Click click = run.nextClick(); click != null; click = run.nextClick()) {
				send(run, click);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private void send(LoadRun run, Click click) throws InterruptedException {
		RunRequest request = run.request();
		// Several clicks of a buyer are under way together, on different instances if
		// there are several.
		URI target = request.targets().get(click.number() % request.targets().size());
		HttpRequest order = HttpRequest
			.newBuilder(target.resolve("/api/products/" + request.productId() + "/orders?lock=" + request.lock()))
			.timeout(REQUEST_TIMEOUT)
			.header("Content-Type", "application/json")
			.POST(HttpRequest.BodyPublishers.ofString("{\"userId\":\"" + click.userId() + "\"}"))
			.build();
		long start = System.nanoTime();
		try {
			HttpResponse<String> answer = this.http.send(order, HttpResponse.BodyHandlers.ofString());
			run.answered(click, Outcome.of(answer.statusCode(), answer.body()), retryAfter(answer),
					System.nanoTime() - start,
					target + " returned HTTP " + answer.statusCode() + ": " + detail(answer.body()));
		}
		catch (IOException ex) {
			run.answered(click, Outcome.FAILED, null, System.nanoTime() - start, target + " did not respond: " + ex);
		}
		catch (InterruptedException ex) {
			run.answered(click, Outcome.FAILED, null, System.nanoTime() - start,
					target + " did not respond before the test was stopped. It may still create orders.");
			throw ex;
		}
	}

	private static String detail(String body) {
		Matcher detail = PROBLEM_DETAIL.matcher(body);
		return detail.find() ? detail.group(1) : body;
	}

	private static @Nullable Duration retryAfter(HttpResponse<String> answer) {
		boolean refused = answer.statusCode() == 503 || answer.statusCode() == 429;
		return answer.headers()
			.firstValue("Retry-After")
			.filter((seconds) -> refused && seconds.matches("[0-9]{1,5}"))
			.map((seconds) -> Duration.ofSeconds(Long.parseLong(seconds)))
			.orElse(null);
	}

	Optional<LoadRun> find(String id) {
		return this.runs.values().stream().filter((run) -> run.id().equals(id)).findFirst();
	}

	/**
	 * Returns the runs of this instance that are still known.
	 * @return the runs, newest first
	 */
	List<LoadRun> recent() {
		return new ArrayList<>(this.runs.descendingMap().values());
	}

	/**
	 * Returns how a run stands, with the product as the database has it now.
	 * @param run the run
	 * @return the view
	 */
	RunView view(LoadRun run) {
		return run.view(() -> productOf(run));
	}

	private @Nullable Product productOf(LoadRun run) {
		try {
			return this.shop.product(run.request().productId());
		}
		catch (RuntimeException ex) {
			logger.warn("Could not read the product of load test {}", run.id(), ex);
			return null;
		}
	}

	@Override
	public void start() {
		this.running = true;
	}

	/**
	 * Ends all runs. Called before the web server waits for its requests to end, among
	 * which are those that follow a run.
	 */
	@Override
	public void stop() {
		this.running = false;
		this.runs.values().forEach(LoadRun::cancel);
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	@Override
	public void destroy() {
		this.coordinators.shutdownNow();
	}

}
