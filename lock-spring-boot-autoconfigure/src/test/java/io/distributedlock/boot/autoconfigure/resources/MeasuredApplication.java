package io.distributedlock.boot.autoconfigure.resources;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionException;

import javax.management.JMException;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeansException;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * An application that executes one {@link Command} for each line of its input. It runs in
 * a separate JVM, so that the servers' fixtures and other tests do not affect the counts.
 */
final class MeasuredApplication {

	/** The system property that names the auto-configuration of the store's client. */
	static final String CLIENT_CONFIGURATION = "lock.test.client-configuration";

	private static final Logger logger = LoggerFactory.getLogger(MeasuredApplication.class);

	private static final Duration TTL = Duration.ofSeconds(3);

	private static final Duration WAIT_TIME = Duration.ofMillis(100);

	private final List<WeakReference<LockStore>> closedStores = new ArrayList<>();

	private final List<Lease> held = new ArrayList<>();

	private @Nullable ConfigurableApplicationContext context;

	private MeasuredApplication() {
	}

	public static void main(String[] arguments) {
		PrintStream replies = System.out;
		System.setOut(System.err);
		MeasuredApplication application = new MeasuredApplication();
		BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
		try {
			for (String line = commands.readLine(); line != null; line = commands.readLine()) {
				replies.println(application.execute(Command.valueOf(line)));
			}
		}
		catch (Throwable ex) {
			logger.error("The application ends after an unexpected failure", ex);
		}
		System.exit(0);
	}

	private String execute(Command command) throws IOException, JMException {
		try {
			switch (command) {
				case OPEN -> open();
				case STOP -> context().stop();
				case START -> context().start();
				case CLOSE -> close();
				case HOLD -> this.held.add(locks().acquire(newRequest()));
				case RELEASE -> release();
				case LOCK -> locks().acquire(newRequest()).close();
				case CONTEND -> contend();
				case COUNT, COUNT_WITH_HEAP -> {
					return count(command == Command.COUNT_WITH_HEAP).format();
				}
			}
			return "true";
		}
		catch (LockException | CompletionException | BeansException ex) {
			logger.warn("{} failed: {}", command, ex.toString());
			return "false";
		}
	}

	private void open() {
		if (this.context != null) {
			return;
		}
		String client = System.getProperty(CLIENT_CONFIGURATION);
		Class<?>[] configurations = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.startsWith("io.distributedlock.") || name.equals(client))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);
		this.context = new SpringApplicationBuilder(Configurations.getClasses(AutoConfigurations.of(configurations)))
			.web(WebApplicationType.NONE)
			.registerShutdownHook(false)
			.run();
	}

	private void close() {
		if (this.context != null) {
			this.closedStores.add(new WeakReference<>(this.context.getBean(LockStore.class)));
			this.context.close();
			this.context = null;
			this.held.clear();
		}
	}

	private void release() {
		List<Lease> leases = List.copyOf(this.held);
		this.held.clear();
		leases.forEach(Lease::close);
	}

	/**
	 * Waits for a lock that only the store knows, so that the store also opens the
	 * connections for its notifications.
	 */
	private void contend() {
		LockRequest request = newRequest();
		LockStore store = context().getBean(LockStore.class);
		AttemptId holder = AttemptId.random();
		store.acquire(new AcquireCommand(request.key(), holder, TTL, 1, false, TTL)).toCompletableFuture().join();
		locks().tryAcquire(request).ifPresent(Lease::close);
		store.release(new ReleaseCommand(request.key(), holder, Duration.ZERO, TTL)).toCompletableFuture().join();
	}

	private static LockRequest newRequest() {
		return LockRequest.of("stock", UUID.randomUUID()).withWaitTime(WAIT_TIME);
	}

	private Usage count(boolean withHeap) throws IOException, JMException {
		Usage usage = new Usage();
		// Before the garbage collection, which closes some abandoned sockets.
		JvmResources.countDescriptors(usage);
		JvmResources.countThreads(usage);
		if (this.context != null) {
			for (HikariDataSource dataSource : this.context.getBeansOfType(HikariDataSource.class).values()) {
				HikariPoolMXBean pool = dataSource.getHikariPoolMXBean();
				usage.add(Resource.BORROWED_CONNECTIONS, "HikariCP", (pool != null) ? pool.getActiveConnections() : 0);
			}
		}
		if (withHeap) {
			JvmResources.countHeapAndTimers(usage);
			this.closedStores.removeIf((store) -> store.refersTo(null));
			usage.add(Resource.CLOSED_STORES_ON_HEAP, "stores", this.closedStores.size());
		}
		return usage;
	}

	private LockTemplate locks() {
		return context().getBean(LockTemplate.class);
	}

	private ConfigurableApplicationContext context() {
		return Objects.requireNonNull(this.context);
	}

	/**
	 * The reply to a count is a {@link Usage}. Other replies state whether the command
	 * succeeded.
	 */
	enum Command {

		OPEN, STOP, START, CLOSE, HOLD, RELEASE, LOCK, CONTEND, COUNT, COUNT_WITH_HEAP

	}

}
