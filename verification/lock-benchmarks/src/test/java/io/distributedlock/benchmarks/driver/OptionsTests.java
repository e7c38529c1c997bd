package io.distributedlock.benchmarks.driver;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.Scenario;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

@Tag("all")
class OptionsTests {

	@Test
	void defaultsSelectAllScenariosWithoutTheRelease() {
		Options options = parse();
		assertThat(options.turn()).isEqualTo(Duration.ofMillis(300));
		assertThat(options.roundTrip()).isEqualTo(Duration.ofMillis(1));
		assertThat(options.scenarios()).hasSameSizeAs(Scenario.all());
		assertThat(options.scenarios()).flatMap(Scenario::contenders)
			.map(Contender::id)
			.contains("ours-jedis", "raw-socket", "curator")
			.noneMatch((id) -> id.startsWith("release"));
	}

	@Test
	void releaseTakesPartInEveryScenario() {
		assertThat(parse("--release", "old").scenarios()).allSatisfy((scenario) -> assertThat(scenario.contenders())
			.anyMatch((contender) -> contender.id().startsWith("release")));
	}

	@Test
	void scenariosAreSelectedByNameAndByGroup() {
		assertThat(parse("--only", "etcd,new-4").scenarios()).map(Scenario::id)
			.containsExactly("new-4", "etcd-1", "etcd-4", "etcd-16", "etcd-latency");
	}

	@Test
	void scenariosWithoutASelectedContenderAreLeftOut() {
		assertThat(parse("--contenders", "curator").scenarios()).map(Scenario::id)
			.containsExactly("zookeeper-1", "zookeeper-4", "zookeeper-16", "zookeeper-latency");
	}

	@Test
	void twinFollowsItsOriginal() {
		Scenario scenario = parse("--only", "new-1", "--contenders", "si-jedis,ours-jedis", "--twin", "ours-jedis")
			.scenarios()
			.get(0);
		assertThat(scenario.contenders()).map(Contender::id)
			.containsExactly("ours-jedis", "ours-jedis-twin", "si-jedis");
	}

	@Test
	void lastValueOfAnOptionApplies() {
		assertThat(parse("--rounds", "2", "--rounds", "5").scenarios()).map(Scenario::rounds).containsOnly(5);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			--round 3                          | Unknown option '--round'
			--rounds                           | --rounds needs a value
			--rounds 0                         | from 1 to 9999, not '0'
			--round-trip 0.5                   | from 0 to 9999, not '0.5'
			--turn 1s                          | not '1s'
			--only new-2                       | new-1, new-16, new-4, new-64
			--only etcd --contenders redisson  | Use one of: jetcd, ours, release
			--contenders release-jedis         | need --release DIR
			--contenders ours --twin redisson  | Unknown contender for --twin 'redisson'
			""")
	void invalidOptionsAreExplained(String arguments, String message) {
		assertThatIllegalArgumentException().isThrownBy(() -> parse(arguments.split(" ")))
			.withMessageContaining(message);
	}

	@Test
	void mixedFleetNeedsARelease() {
		Path out = Path.of("results.json");
		assertThat(FleetOptions.parse(List.of(), out).contenders()).map(FleetContender::id)
			.containsExactly("ours", "ours-fair", "ours-semaphore", "ours-large-semaphore", "redisson", "redisson-fair",
					"redisson-semaphore", "si");
		assertThat(FleetOptions.parse(List.of("--release", "old"), out).contenders()).map(FleetContender::id)
			.contains("release", "mixed");
		assertThatIllegalArgumentException().isThrownBy(() -> FleetOptions.parse(List.of("--contenders", "mixed"), out))
			.withMessageContaining("need --release DIR");
	}

	@Test
	void fleetOnADatabaseHasThePeersOfThatStore() {
		assertThat(FleetOptions.parse(List.of("--store", "mysql"), Path.of("results.json")).contenders())
			.map(FleetContender::id)
			.containsExactly("ours", "ours-fair", "ours-semaphore", "ours-large-semaphore", "si", "native");
	}

	@Test
	void fleetOnEtcdHasNoPeers() {
		assertThat(FleetOptions.parse(List.of("--store", "etcd"), Path.of("results.json")).contenders())
			.map(FleetContender::id)
			.containsExactly("ours", "ours-fair", "ours-semaphore", "ours-large-semaphore");
	}

	@Test
	void shopIncludesAReleaseOnlyOnRequest() {
		Path out = Path.of("results.json");
		assertThat(ShopOptions.parse(List.of(), out).contenders()).doesNotContain(ShopDriver.RELEASE);
		assertThat(ShopOptions.parse(List.of("--release", "old"), out).contenders()).contains(ShopDriver.RELEASE);
	}

	private static Options parse(String... arguments) {
		return Options.parse(List.of(arguments), Path.of("results.json"));
	}

}
