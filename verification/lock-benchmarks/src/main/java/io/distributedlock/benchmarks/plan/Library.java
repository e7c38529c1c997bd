package io.distributedlock.benchmarks.plan;

/**
 * The code that implements a contender's lock.
 */
public enum Library {

	/** This library with its default settings. */
	OURS("ours", "This library"),

	/** This library with release in the background. */
	BACKGROUND("background", "This library, background release"),

	/** Another version of this library, from a compiled checkout. */
	RELEASE("release", "Release"),

	/** Redisson. */
	REDISSON("redisson", "Redisson"),

	/** The lock registries of Spring Integration. */
	SPRING_INTEGRATION("si", "Spring Integration"),

	/** ShedLock. */
	SHEDLOCK("shedlock", "ShedLock"),

	/** Lock4j. */
	LOCK4J("lock4j", "Lock4j"),

	/** The lock service of etcd, called with jetcd. */
	JETCD("jetcd", "jetcd"),

	/** Curator's mutex. */
	CURATOR("curator", "Curator"),

	/** The database's own lock. */
	NATIVE("native", "The database's own lock"),

	/** Two commands or SQL statements without a library. */
	RAW("raw", "Two bare commands");

	private final String id;

	private final String title;

	Library(String id, String title) {
		this.id = id;
		this.title = title;
	}

	String id() {
		return this.id;
	}

	String title() {
		return this.title;
	}

	/**
	 * Returns whether this is the current version of this library.
	 */
	public boolean isOurs() {
		return this == OURS || this == BACKGROUND;
	}

	/**
	 * Returns whether this is another lock library.
	 */
	public boolean isPeer() {
		return !isOurs() && this != RELEASE && this != RAW;
	}

	/**
	 * Returns whether a caller can wait for a lock that is held.
	 */
	public boolean canWait() {
		return this != SHEDLOCK && this != RAW;
	}

}
