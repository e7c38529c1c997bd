package io.distributedlock.boot.autoconfigure.advisor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import io.distributedlock.LockKey;

/**
 * Collects what the rules find in one go, and what they could not look at.
 */
public final class Findings {

	private final List<Finding> found = new ArrayList<>();

	private final List<String> unchecked = new ArrayList<>();

	Findings() {
	}

	void add(Rule rule, String subject, String seen, String remedy) {
		this.found.add(new Finding(rule, subject, null, seen, remedy));
	}

	void add(Rule rule, LockKey key, String seen, String remedy) {
		this.found.add(new Finding(rule, key.name(), key, seen, remedy));
	}

	void couldNotCheck(String what) {
		this.unchecked.add(what);
	}

	/** Returns the findings, most urgent first. */
	public List<Finding> found() {
		return this.found.stream().sorted(Comparator.comparing(Finding::rule)).toList();
	}

	public List<String> unchecked() {
		return List.copyOf(this.unchecked);
	}

}
