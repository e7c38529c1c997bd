package io.distributedlock.benchmarks.plan;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The lock that the instances of a fleet use.
 *
 * @param libraries the libraries, each with one JVM and an equal part of the instances
 * @param fair whether the lock is granted in the order of arrival
 */
public record FleetContender(List<Library> libraries, boolean fair) {

	/** All contenders in the order of a run. */
	public static final List<FleetContender> ALL = List.of(of(false, Library.OURS), of(true, Library.OURS),
			of(false, Library.RELEASE), of(true, Library.RELEASE), of(false, Library.OURS, Library.RELEASE),
			of(true, Library.OURS, Library.RELEASE), of(false, Library.REDISSON), of(true, Library.REDISSON),
			of(false, Library.SPRING_INTEGRATION), of(false, Library.NATIVE));

	private static FleetContender of(boolean fair, Library... libraries) {
		return new FleetContender(List.of(libraries), fair);
	}

	/**
	 * Returns the name on the command line and in tables, such as {@code ours-fair}.
	 */
	public String id() {
		return ((this.libraries.size() > 1) ? "mixed" : this.libraries.get(0).id()) + (this.fair ? "-fair" : "");
	}

	/**
	 * Returns the name in the chart.
	 */
	public String title() {
		return this.libraries.stream().map(Library::title).collect(Collectors.joining(" and "))
				+ (this.fair ? ", fair" : "");
	}

	/**
	 * Returns whether some of the instances run a release.
	 */
	public boolean needsRelease() {
		return this.libraries.contains(Library.RELEASE);
	}

	/**
	 * Returns whether a full run includes this combination. All combinations would take
	 * about twice as long.
	 */
	public boolean runsByDefault(FleetScenario scenario) {
		return switch (scenario.id()) {
			case "3x4" -> false;
			case "10x4", "100x4" -> id().equals("ours");
			case "20x4", "80x4" -> !needsRelease() || !this.fair;
			case "100x8" -> !needsRelease() || this.fair;
			default -> !needsRelease();
		};
	}

}
