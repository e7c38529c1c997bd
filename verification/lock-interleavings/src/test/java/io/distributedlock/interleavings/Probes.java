package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import io.distributedlock.spi.AttemptId;

/**
 * Stalls threads at the lines of the engine that the seed selects, which is where the
 * second half of a check-then-act race may be. {@code InsertProbes} adds the calls of
 * this class to the engine.
 * <p>
 * If a thread is stalled before it accesses a plain field, and another thread accesses
 * the same field meanwhile, nothing orders the two accesses. That is a data race if one
 * of them is a write.
 */
public final class Probes {

	/** Fields that the engine deliberately accesses without a lock. */
	private static final List<String> BENIGN_RACES = List.of();

	/**
	 * A stall in virtual time has this many parts, so that timers fire in their order.
	 */
	private static final int STALL_PARTS = 10;

	/** Null unless the current schedule stalls threads at probes. */
	private static Probes active;

	private static SplittableRandom attemptIds;

	private final Schedule schedule;

	private final World world;

	private final SplittableRandom random;

	private final long salt;

	/** One of this many lines is selected. It is a power of two. */
	private final int rarity;

	private final List<Access> pending = new ArrayList<>();

	/**
	 * The virtual time that passes during one of the stalls, so that timers can race too.
	 */
	private Duration timedStall;

	private int untilTimedStall;

	private boolean stalled;

	private boolean stalling;

	private volatile int switchPoint;

	Probes(Schedule schedule, World world) {
		this.schedule = schedule;
		this.world = world;
		this.random = new SplittableRandom(schedule.seed * 104_729);
		this.salt = this.random.nextLong();
		this.rarity = 8 << this.random.nextInt(5);
		this.timedStall = Duration.ofMillis(List.of(0, 0, 0, 0, 0, 0, 6, 30, 60, 450).get(this.random.nextInt(10)));
		this.untilTimedStall = this.random.nextInt(1024 / this.rarity);
	}

	void activate() {
		attemptIds = this.random.split();
		active = (this.schedule.strategy != Schedule.Strategy.SITES) ? null : this;
	}

	static void deactivate() {
		active = null;
	}

	void limitStall(Duration limit) {
		if (limit.compareTo(this.timedStall) < 0) {
			this.timedStall = limit;
		}
	}

	/** Returns whether virtual time has passed during a stall. */
	boolean hasStalled() {
		return this.stalled;
	}

	boolean isStalling() {
		return this.stalling;
	}

	/**
	 * Replaces {@link AttemptId#random()}, because ids determine the order of hash maps.
	 */
	public static AttemptId attemptId() {
		return new AttemptId(attemptIds.nextLong(), attemptIds.nextLong());
	}

	public static void reach(String site) {
		Probes probes = active;
		if (probes != null && probes.selects(site)) {
			probes.stall();
		}
	}

	public static void read(Object target, String field, String site) {
		if (active != null) {
			active.access(target, field, site, false);
		}
	}

	public static void write(Object target, String field, String site) {
		if (active != null) {
			active.access(target, field, site, true);
		}
	}

	private void access(Object target, String field, String site, boolean writes) {
		for (int i = 0; i < this.pending.size(); i++) {
			Access other = this.pending.get(i);
			if (other.target == target && (writes || other.writes) && other.field.equals(field)
					&& !BENIGN_RACES.contains(field)) {
				this.world
					.fail(new AssertionError("Data race on " + field + " between " + other.site + " and " + site));
			}
		}
		if (selects(site)) {
			Access access = new Access(target, field, site, writes);
			this.pending.add(access);
			stall();
			this.pending.removeIf((other) -> other == access);
		}
	}

	private boolean selects(String site) {
		long hash = (site.hashCode() ^ this.salt) * 0x9E3779B97F4A7C15L;
		hash = (hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L;
		return ((hash >>> 40) & (this.rarity - 1)) == 0 && Schedule.canSwitch() && this.random.nextInt(3) != 0;
	}

	private void stall() {
		if (this.untilTimedStall-- != 0 || this.timedStall.isZero()) {
			yieldFor(20 << this.random.nextInt(7));
			return;
		}
		long part = this.timedStall.toNanos() / STALL_PARTS;
		this.stalled = true;
		this.stalling = true;
		for (int i = 0; i < STALL_PARTS; i++) {
			Schedule.advance(part);
			yieldFor(2000);
		}
		this.stalling = false;
	}

	private void yieldFor(int steps) {
		this.schedule.stall(Thread.currentThread(), steps);
		this.switchPoint = steps;
	}

	private record Access(Object target, String field, String site, boolean writes) {
	}

}
