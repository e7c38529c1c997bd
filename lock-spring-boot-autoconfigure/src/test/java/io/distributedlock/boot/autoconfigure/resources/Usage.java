package io.distributedlock.boot.autoconfigure.resources;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * The resources that an application uses at one moment. Each resource is counted by kind,
 * such as the name of a thread, so that a failure shows what has accumulated.
 */
record Usage(Map<Resource, Map<String, Long>> counts) {

	Usage() {
		this(new TreeMap<>());
	}

	static Usage parse(String text) {
		Usage usage = new Usage();
		for (String entry : text.split("\t")) {
			String[] parts = entry.split(" ", 3);
			usage.add(Resource.valueOf(parts[0]), parts[2], Long.parseLong(parts[1]));
		}
		return usage;
	}

	String format() {
		List<String> entries = new ArrayList<>();
		this.counts.forEach(
				(resource, kinds) -> kinds.forEach((kind, count) -> entries.add(resource + " " + count + " " + kind)));
		return String.join("\t", entries);
	}

	void add(Resource resource, String kind, long count) {
		this.counts.computeIfAbsent(resource, (key) -> new TreeMap<>()).merge(kind, count, Long::sum);
	}

	/**
	 * Returns the lower count of each resource that either usage contains.
	 */
	Usage lowest(Usage other) {
		Map<Resource, Map<String, Long>> lowest = new TreeMap<>(this.counts);
		other.counts.forEach((resource, kinds) -> {
			if (!lowest.containsKey(resource) || other.total(resource) < total(resource)) {
				lowest.put(resource, kinds);
			}
		});
		return new Usage(lowest);
	}

	/**
	 * Describes each resource that has grown by more than its tolerance.
	 */
	Map<Resource, String> growthSince(Usage earlier, ToLongFunction<Resource> tolerance) {
		Map<Resource, String> growth = new TreeMap<>();
		for (Resource resource : Resource.values()) {
			long difference = total(resource) - earlier.total(resource);
			if (difference > tolerance.applyAsLong(resource)) {
				growth.put(resource, "+" + difference + " " + largestIncreases(resource, earlier));
			}
		}
		return growth;
	}

	private List<Map.Entry<String, Long>> largestIncreases(Resource resource, Usage earlier) {
		Map<String, Long> differences = new TreeMap<>(kinds(resource));
		earlier.kinds(resource).forEach((kind, count) -> differences.merge(kind, -count, Long::sum));
		return differences.entrySet()
			.stream()
			.filter((entry) -> entry.getValue() > 0)
			.sorted(Map.Entry.<String, Long>comparingByValue().reversed())
			.limit(6)
			.toList();
	}

	private long total(Resource resource) {
		return kinds(resource).values().stream().mapToLong(Long::longValue).sum();
	}

	private Map<String, Long> kinds(Resource resource) {
		return this.counts.getOrDefault(resource, Map.of());
	}

}
