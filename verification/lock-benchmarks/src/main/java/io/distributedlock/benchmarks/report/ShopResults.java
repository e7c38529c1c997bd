package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.ShopScenario;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result file of {@code run.sh shop}.
 *
 * @param environment where and how the run took place
 * @param samples the measured turns, in the order in which they ran
 */
public record ShopResults(Environment environment, List<Sample> samples) {

	/**
	 * Reads a result file.
	 */
	public static ShopResults read(Path file) {
		return JsonMapper.shared().readValue(file, ShopResults.class);
	}

	/**
	 * Writes a result file.
	 */
	public void write(Path file) {
		JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValue(file, this);
	}

	/**
	 * Writes the ratios into the page, and all figures into their section of the tables.
	 */
	public void writeDocs(Path page, Path tables) throws IOException {
		List<List<String>> rows = new ArrayList<>();
		rows.add(List.of("request", "requests/s of this library", "ratio of this library",
				"ratio of `SELECT ... FOR UPDATE`"));
		boolean database = ShopScenario.DATABASE.stream()
			.anyMatch((each) -> !rounds(each.id(), Library.OURS).isEmpty());
		for (ShopScenario scenario : database ? ShopScenario.DATABASE : ShopScenario.COMPARED) {
			List<Sample> ours = rounds(scenario.id(), Library.OURS);
			List<Sample> rowLock = rounds(scenario.id(), Library.NATIVE);
			if (!ours.isEmpty() && !rowLock.isEmpty()) {
				rows.add(List.of(scenario.title(), Report.number(Quartiles.of(rates(ours)).median()),
						toFasterPeer(ours), toFasterPeer(rowLock)));
			}
		}
		Files.writeString(page, DocsPage.replace(Files.readString(page), database ? "database-shop" : "shop",
				Report.markdown(rows, 1, false)));
		DocsPage.writeSections(tables, DocsPage.TABLES_INTRODUCTION,
				List.of("\n## A shop with JPA%s\n\n%s- Commit `%s`, warm-up limit of %d s\n".formatted(
						database ? " and the database store" : "", table(), this.environment.commit(),
						this.environment.warmUpSeconds())));
	}

	/**
	 * Returns a table with a row for each contender in each scenario.
	 */
	public String table() {
		List<List<String>> rows = new ArrayList<>();
		rows.add(List.of("scenario", "contender", "to the faster peer", "requests/s", "ms", "statements",
				"application µs", "servers µs", "driver µs", "JIT %"));
		this.samples.stream()
			.map((sample) -> rounds(sample.scenario(), sample.contender().library()))
			.distinct()
			.forEach((rounds) -> rows.add(row(rounds)));
		return Report.markdown(rows, 3, true) + "\n- " + this.environment.machine() + ", "
				+ this.environment.measuredNetwork() + "\n" + toRelease();
	}

	private String toRelease() {
		return this.samples.stream()
			.map((sample) -> rounds(sample.scenario(), Library.OURS))
			.distinct()
			.filter((ours) -> !ours.isEmpty() && !rounds(ours.get(0).scenario(), Library.RELEASE).isEmpty())
			.map((ours) -> "- %s, ours to the release: %s\n".formatted(ours.get(0).scenario(),
					toFastest(ours, Library.RELEASE)))
			.collect(Collectors.joining());
	}

	private List<Sample> rounds(String scenario, Library library) {
		return this.samples.stream()
			.filter((sample) -> sample.scenario().equals(scenario) && sample.contender().library() == library)
			.toList();
	}

	private List<String> row(List<Sample> rounds) {
		double requests = sum(rounds, Sample::requests);
		return List.of(rounds.get(0).scenario(), rounds.get(0).contender().id(), toFasterPeer(rounds),
				Quartiles.format(Quartiles.of(rates(rounds)).median()),
				Report.number(sum(rounds, Sample::responseNanos) / 1e6 / requests),
				Report.number(sum(rounds, Sample::statements) / requests),
				Report.number(sum(rounds, Sample::applicationCpuNanos) / 1e3 / requests),
				Report.number(sum(rounds, Sample::serverCpuNanos) / 1e3 / requests),
				Report.number(sum(rounds, Sample::driverCpuNanos) / 1e3 / requests),
				Report.number(100 * sum(rounds, Sample::compilerMillis) * 1e6 / sum(rounds, Sample::nanos)));
	}

	private String toFasterPeer(List<Sample> rounds) {
		return toFastest(rounds, Library.REDISSON, Library.SPRING_INTEGRATION);
	}

	private String toFastest(List<Sample> rounds, Library... others) {
		return Stream.of(others)
			.map((library) -> rounds(rounds.get(0).scenario(), library))
			.filter((peer) -> !peer.isEmpty())
			// The last round of a failed run is incomplete.
			.map((peer) -> Quartiles.ofRatios(rates(rounds).stream().limit(peer.size()).toList(), rates(peer)))
			.min(Comparator.comparingDouble(Quartiles::median))
			.map(Quartiles::toString)
			.orElse("-");
	}

	private static List<Double> rates(List<Sample> rounds) {
		return rounds.stream().map((sample) -> sample.requests() * 1e9 / sample.nanos()).toList();
	}

	private static double sum(List<Sample> rounds, ToLongFunction<Sample> value) {
		return rounds.stream().mapToLong(value).sum();
	}

	/**
	 * The totals of one turn.
	 *
	 * @param scenario the name of the scenario
	 * @param contender the contender
	 * @param requests the completed requests
	 * @param nanos the time until the last response
	 * @param responseNanos the sum of the response times
	 * @param applicationCpuNanos the processor time of the instances
	 * @param serverCpuNanos the processor time of PostgreSQL and Redis
	 * @param driverCpuNanos the processor time of the HTTP client and the proxies
	 * @param compilerMillis the time of the instances' JIT compilers
	 * @param statements the SQL statements, except those that begin or end a transaction
	 */
	public record Sample(String scenario, Contender contender, long requests, long nanos, long responseNanos,
			long applicationCpuNanos, long serverCpuNanos, long driverCpuNanos, long compilerMillis, long statements) {

	}

}
