package io.distributedlock.boot.autoconfigure.resources;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.netty.channel.epoll.Epoll;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * No resource grows with the number of disturbances, and each returns to its first value
 * when the context is closed. The applications log to {@code target/resource-leaks}.
 * <p>
 * {@code -Dlock.test.setups} and {@code -Dlock.test.disturbances} select cells by regular
 * expression. {@code -Dlock.test.repetitions} and {@code -Dlock.test.outage-millis}
 * extend the search.
 */
@Tag("all")
@EnabledOnOs(OS.LINUX)
@TestInstance(Lifecycle.PER_CLASS)
class ResourceLeakTests {

	private static final List<Setup> SETUPS = Stream.of(Store.values())
		.flatMap((store) -> store.clients().stream().map((client) -> new Setup(store, client)))
		.filter((setup) -> isSelected(setup, "lock.test.setups"))
		.toList();

	private static final List<Disturbance> DISTURBANCES = Stream.of(Disturbance.values())
		.filter((disturbance) -> isSelected(disturbance, "lock.test.disturbances"))
		.toList();

	/** The setups run concurrently, because they wait for timeouts most of the time. */
	private final ExecutorService executor = Executors.newFixedThreadPool(6);

	private final Map<Setup, Future<Map<Disturbance, List<String>>>> searches = new ConcurrentHashMap<>();

	@AfterAll
	void endSearches() throws InterruptedException {
		this.executor.shutdownNow();
		assertThat(this.executor.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
	}

	@Test
	void waitingForRedisWithEpollLeaksNothing() throws Exception {
		Setup setup = new Setup(Store.REDIS, Client.LETTUCE_EPOLL);
		assumeThat(isAvailable(setup)).as("Netty's epoll transport is available").isTrue();
		assertThat(LeakSearch.run(setup, List.of(Disturbance.START_WITHOUT_SERVER)))
			.containsEntry(Disturbance.START_WITHOUT_SERVER, List.of());
	}

	@Tag("release")
	@ParameterizedTest(name = "{0} {1}")
	@MethodSource("cells")
	void repeatedDisturbanceLeaksNothing(Setup setup, Disturbance disturbance) throws Exception {
		assumeThat(isAvailable(setup)).as("etcd is installed and epoll is available, if needed").isTrue();
		SETUPS.stream().filter(ResourceLeakTests::isAvailable).forEach(this::search);
		assertThat(search(setup).get().get(disturbance)).isEmpty();
	}

	static Stream<Arguments> cells() {
		return SETUPS.stream()
			.flatMap((setup) -> DISTURBANCES.stream().map((disturbance) -> Arguments.of(setup, disturbance)));
	}

	private Future<Map<Disturbance, List<String>>> search(Setup setup) {
		return this.searches.computeIfAbsent(setup,
				(key) -> this.executor.submit(() -> LeakSearch.run(setup, DISTURBANCES)));
	}

	private static boolean isSelected(Object candidate, String property) {
		return candidate.toString().matches(System.getProperty(property, ".*"));
	}

	private static boolean isAvailable(Setup setup) {
		return (setup.store() != Store.ETCD || EtcdServer.isInstalled())
				&& (!setup.client().usesEpoll() || Epoll.isAvailable());
	}

}
