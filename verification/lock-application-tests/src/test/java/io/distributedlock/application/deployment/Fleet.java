package io.distributedlock.application.deployment;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The instances of the application that have started and are not closed.
 */
final class Fleet implements AutoCloseable {

	private final Infrastructure infrastructure;

	private final Ledger ledger;

	private final List<Instance> created = new ArrayList<>();

	private final List<Instance> running = new ArrayList<>();

	Fleet(Infrastructure infrastructure, Ledger ledger) {
		this.infrastructure = infrastructure;
		this.ledger = ledger;
	}

	Instance create(Instance.Options options) {
		String name = "instance-" + (this.created.size() + 1);
		Instance instance = new Instance(new Worker(name, this.ledger, this.infrastructure), options);
		this.created.add(instance);
		return instance;
	}

	void start(Instance.Options options) {
		Instance instance = create(options);
		instance.start();
		add(instance);
	}

	void add(Instance instance) {
		instance.findElections();
		this.running.add(instance);
	}

	void remove(Instance instance) {
		this.running.remove(instance);
	}

	List<Instance> running() {
		return List.copyOf(this.running);
	}

	List<Instance> except(Instance instance) {
		return this.running.stream().filter((each) -> each != instance).toList();
	}

	/** Waits until each form of leader works on one of the given instances. */
	void awaitLeadersAmong(List<Instance> instances) {
		List<String> names = instances.stream().map(Instance::name).toList();
		Work.LEADERS.forEach((work) -> this.ledger.awaitUnit(work, names::contains));
	}

	/** Lets the other instances resign until the given instance leads. */
	void promote(Instance instance) {
		for (Work work : Work.LEADERS) {
			if (!instance.leads(work)) {
				List<Instance> others = followersFirst(work, except(instance));
				others.forEach((other) -> other.resign(work));
				this.ledger.awaitUnit(work, instance.name()::equals);
				others.forEach((other) -> other.election(work).start());
			}
		}
	}

	// Spring's container does not call a stop callback that immediately follows its
	// start.
	private static List<Instance> followersFirst(Work work, List<Instance> instances) {
		Map<Boolean, List<Instance>> leads = instances.stream()
			.collect(Collectors.partitioningBy((instance) -> instance.leads(work)));
		return Stream.concat(leads.get(false).stream(), leads.get(true).stream()).toList();
	}

	@Override
	public void close() {
		this.ledger.releaseAll();
		followersFirst(Work.LEADER_CONTAINER, this.running)
			.forEach((instance) -> instance.election(Work.LEADER_CONTAINER).stop(() -> {
			}));
		List<CompletableFuture<Void>> closes = this.created.stream()
			.map((instance) -> Waits.inBackground(instance::close))
			.toList();
		Waits.until("all instances to close", () -> closes.stream().allMatch(CompletableFuture::isDone));
	}

}
