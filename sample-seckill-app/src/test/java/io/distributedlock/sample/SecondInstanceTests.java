package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the second instance that the sample starts automatically.
 */
@Tag("all")
class SecondInstanceTests {

	private static final Pattern READY = Pattern.compile("second instance is ready. Open http://127.0.0.1:(\\d+)");

	private final List<ProcessHandle> processes = new ArrayList<>();

	@AfterEach
	void killRemainingProcesses() {
		this.processes.forEach(ProcessHandle::destroyForcibly);
	}

	@Test
	void secondInstanceStartsServesRequestsAndStopsWhenTheFirstIsKilled(@TempDir Path temp) throws IOException {
		Path log = temp.resolve("first.log");
		Path servers = temp.toRealPath().resolve("servers");
		InstanceProcess first = new InstanceProcess(log,
				Instances.arguments(servers.toString(), "seckill.second-instance=true"));
		Client client;
		try {
			Matcher ready = await().failFast(() -> assertThat(log).content().doesNotContain("Restart the sample"))
				.until(() -> READY.matcher(Files.readString(log)), Matcher::find);
			client = new Client(Integer.parseInt(ready.group(1)));
			assertThat(client.get("/api/cluster").as(200).at("/secondInstance/state").asString()).isEqualTo("RUNNING");
			assertThat(Proofs.run(client, "rate-limit/unlocked", 300).figure("Accepted")).isEqualTo(200);
			Proofs.run(client, "rate-limit/locked", 300).assertHoldsOverTwoInstances();
		}
		finally {
			this.processes.addAll(first.children());
			this.processes.addAll(List.of(Instances.processes(servers, "redis")));
			this.processes.addAll(List.of(Instances.processes(servers, "postgres")));
			first.kill();
		}
		await().untilAsserted(() -> assertThat(this.processes).noneMatch(SecondInstanceTests::isRunning));
		assertThat(servers.resolve("second-instance/started-by-" + client.base().getPort() + ".log")).content()
			.contains("the first instance has stopped", "Stopped Redis", "Stopped Postgres");
	}

	/** A zombie process counts as alive, but it has no command. */
	private static boolean isRunning(ProcessHandle process) {
		return process.isAlive() && process.info().command().isPresent();
	}

	private static ConditionFactory await() {
		return Awaitility.await().atMost(Duration.ofMinutes(3));
	}

}
