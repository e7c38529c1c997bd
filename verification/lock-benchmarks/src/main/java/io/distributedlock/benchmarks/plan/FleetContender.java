package io.distributedlock.benchmarks.plan;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The lock that the instances of a fleet use.
 *
 * @param libraries the libraries, each with one JVM and an equal part of the instances
 * @param kind the kind of lock
 */
public record FleetContender(List<Library> libraries, FleetLock kind) {

	/** All contenders in the order of a run. */
	public static final List<FleetContender> ALL = List.of(of(FleetLock.ORDINARY, Library.OURS),
			of(FleetLock.FAIR, Library.OURS), of(FleetLock.SEMAPHORE, Library.OURS),
			of(FleetLock.LARGE_SEMAPHORE, Library.OURS), of(FleetLock.ORDINARY, Library.RELEASE),
			of(FleetLock.FAIR, Library.RELEASE), of(FleetLock.ORDINARY, Library.OURS, Library.RELEASE),
			of(FleetLock.FAIR, Library.OURS, Library.RELEASE), of(FleetLock.SEMAPHORE, Library.OURS, Library.RELEASE),
			of(FleetLock.ORDINARY, Library.REDISSON), of(FleetLock.FAIR, Library.REDISSON),
			of(FleetLock.SEMAPHORE, Library.REDISSON), of(FleetLock.ORDINARY, Library.SPRING_INTEGRATION),
			of(FleetLock.ORDINARY, Library.NATIVE), of(FleetLock.ORDINARY, Library.CURATOR),
			of(FleetLock.LARGE_SEMAPHORE, Library.CURATOR));

	private static FleetContender of(FleetLock kind, Library... libraries) {
		return new FleetContender(List.of(libraries), kind);
	}

	/**
	 * Returns the name on the command line and in tables, such as {@code ours-fair}.
	 */
	public String id() {
		return ((this.libraries.size() > 1) ? "mixed" : this.libraries.get(0).id()) + suffix("-");
	}

	/**
	 * Returns the name in the chart.
	 */
	public String title() {
		return this.libraries.stream().map(Library::title).collect(Collectors.joining(" and ")) + suffix(", ");
	}

	private String suffix(String separator) {
		return (this.kind != FleetLock.ORDINARY)
				? separator + this.kind.name().toLowerCase(Locale.ROOT).replace('_', '-') : "";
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
		if (this.kind == FleetLock.LARGE_SEMAPHORE || !scenario.hasOneKey()) {
			return false;
		}
		if (scenario.hasRate()) {
			return this.libraries.equals(List.of(Library.OURS)) || this.libraries.contains(Library.REDISSON);
		}
		return this.kind != FleetLock.SEMAPHORE && switch (scenario.id()) {
			case "3x4", "4x4", "4x25" -> false;
			case "10x4", "100x4" -> id().equals("ours");
			case "20x4", "80x4" -> !needsRelease() || this.kind == FleetLock.ORDINARY;
			case "100x8" -> !needsRelease() || this.kind == FleetLock.FAIR;
			default -> !needsRelease();
		};
	}

}
