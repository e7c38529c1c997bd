package io.distributedlock.application.deployment;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.testsupport.TcpProxy;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * One application context, which reaches the store through a separate proxy.
 */
final class Instance {

	/** A leader steps down three seconds before its lock expires. */
	static final Duration TTL = Duration.ofSeconds(9);

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final Worker worker;

	private final Options options;

	private final TcpProxy proxy;

	private final CompletableFuture<ConfigurableApplicationContext> context = new CompletableFuture<>();

	private volatile Map<Work, LeaderElection> elections = Map.of();

	private volatile boolean cutOff;

	Instance(Worker worker, Options options) {
		this.worker = worker;
		this.options = options;
		this.proxy = worker.infrastructure().newProxy();
	}

	String name() {
		return this.worker.instance();
	}

	Options options() {
		return this.options;
	}

	ConfigurableApplicationContext context() {
		return this.context.join();
	}

	/** Starts an application with every kind of work. */
	void start(ApplicationListener<?>... listeners) {
		builder().sources(Leaders.PollingLoop.class, Leaders.ScheduledMethod.class, Jobs.class, LockedMethods.class)
			.sources(UnrelatedWork.FrequentJob.class)
			.web(WebApplicationType.SERVLET)
			.listeners(listeners)
			.run();
	}

	void startWithContainerOnly() {
		builder().web(WebApplicationType.NONE).run();
	}

	/** Starts an application that has only the given beans. */
	void startWith(List<Class<?>> beans) {
		emptyBuilder().sources(beans.toArray(Class<?>[]::new)).web(WebApplicationType.NONE).run();
	}

	private SpringApplicationBuilder builder() {
		Class<?> container = this.options.restartable() ? Leaders.UnregisteredContainer.class
				: Leaders.RegisteredContainer.class;
		return emptyBuilder().sources(container);
	}

	private SpringApplicationBuilder emptyBuilder() {
		this.worker.ledger().note(name() + " starts with " + this.options);
		return new SpringApplicationBuilder(Application.class).registerShutdownHook(false).initializers((context) -> {
			context.getBeanFactory().registerSingleton("worker", this.worker);
			this.context.complete(context);
		})
			.properties(this.worker.infrastructure().storeProperties(this.proxy).toArray(String[]::new))
			.properties("distributed-lock.instance-id=" + name(), "distributed-lock.ttl=" + TTL.toSeconds() + "s",
					"distributed-lock.command-timeout=1500ms", "distributed-lock.shutdown.timeout=2m",
					"spring.lifecycle.timeout-per-shutdown-phase=2m",
					"spring.task.scheduling.pool.size=" + this.options.schedulerThreads(), "server.port=0",
					"server.address=127.0.0.1", "server.shutdown=graceful", "spring.main.banner-mode=off",
					"spring.data.redis.repositories.enabled=false", "logging.level.root=error");
	}

	/** Looks up the elections, because a closing context does not return its beans. */
	void findElections() {
		this.elections = Work.LEADERS.stream()
			.collect(Collectors.toMap((work) -> work,
					(work) -> context().getBean(work.javaName(), LeaderElection.class)));
	}

	LeaderElection election(Work work) {
		return this.elections.get(work);
	}

	void resign(Work work) {
		if (work == Work.LEADER_SCHEDULE) {
			context().getBean(Leaders.ScheduledMethod.class).resign();
		}
		else {
			election(work).stop();
		}
	}

	boolean leads(Work work) {
		return election(work).isLeader();
	}

	/** Calls a locked method without waiting for it. */
	void call(Work work) {
		switch (work) {
			case LISTENER -> this.worker.infrastructure().send(name());
			case ASYNC_METHOD -> context().getBean(LockedMethods.class).runAsynchronously();
			case REQUEST -> {
				String port = context().getEnvironment().getProperty("local.server.port");
				HTTP.sendAsync(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/work")).build(),
						HttpResponse.BodyHandlers.discarding());
			}
			default -> throw new IllegalArgumentException(work + " is not a locked method");
		}
	}

	/** Returns the task that Spring has registered for a scheduled method. */
	Runnable scheduledTask(Work job) {
		return context().getBean(ScheduledAnnotationBeanPostProcessor.class)
			.getScheduledTasks()
			.stream()
			.map((task) -> task.getTask().getRunnable())
			.filter((task) -> task.toString().endsWith("." + job.javaName()))
			.findFirst()
			.orElseThrow();
	}

	void schedule(Runnable task) {
		context().getBean(ThreadPoolTaskScheduler.class).execute(task);
	}

	/** Interrupts the connection to the store, silently or by closing the sockets. */
	void cutOff(boolean silently) {
		this.worker.ledger().note(name() + " is cut off" + (silently ? " silently" : ""));
		this.cutOff = true;
		if (silently) {
			this.proxy.holdTraffic();
		}
		else {
			this.proxy.disconnect();
		}
	}

	boolean isCutOff() {
		return this.cutOff;
	}

	/** Ends the outage. The commands that were sent during the outage are lost. */
	void reconnect() {
		this.proxy.disconnect();
		this.proxy.resume();
		this.proxy.restore();
		this.worker.ledger().note(name() + " can reach the store again");
		Waits.until(name() + " to reconnect", this::reachesStore);
		this.cutOff = false;
	}

	private boolean reachesStore() {
		try {
			return context().getBean(LockTemplate.class).acquire(LockRequest.of("probe", UUID.randomUUID())).release();
		}
		catch (LockStoreException ex) {
			return false;
		}
	}

	void close() {
		try {
			if (this.context.isDone()) {
				context().close();
			}
		}
		finally {
			this.proxy.close();
		}
	}

	/**
	 * The differences between instances. An instance that is not restartable has a
	 * registered listener container.
	 */
	record Options(int schedulerThreads, boolean restartable) {

		static final Options SINGLE_THREAD = new Options(1, true);

		static final Options REGISTERED_CONTAINER = new Options(4, false);

	}

	@EnableJms
	@EnableAutoConfiguration
	static class Application {

		@Bean
		DefaultJmsListenerContainerFactory jmsListenerContainerFactory(Worker worker) {
			return worker.infrastructure().newContainerFactory();
		}

	}

}
