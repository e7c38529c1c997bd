package io.distributedlock.interleavings;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;

/**
 * The leases of one key that are in use. Checks mutual exclusion and the order of tokens.
 */
final class Holders {

	private final World world;

	private final LockRequest request;

	private final List<Use> open = new ArrayList<>();

	private Use highest;

	Holders(World world, LockRequest request) {
		this.world = world;
		this.request = request;
	}

	/** Returns the first request for the key. */
	LockRequest request() {
		return this.request;
	}

	void enter(Lease lease, LockRequest request, boolean lossesExpected) {
		// These calls can switch threads. The rest cannot, except in isHeld().
		Use use = new Use(lease, lease.owner(), lease.mode() == LockMode.READ, lease.fencingToken());
		List<Use> others = this.open.stream().filter((other) -> other.owner != use.owner).toList();
		List<Use> own = this.open.stream().filter((other) -> other.owner == use.owner).toList();
		boolean exclusive = !use.reads && permits(request) == 1;
		Use highest = this.highest;
		this.open.add(use);
		if (highest == null || use.token > highest.token) {
			this.highest = use;
		}
		else if (exclusive) {
			boolean reentered = use.token == highest.token && request.owner() != null;
			this.world.check(reentered || (lossesExpected && !lease.isHeld()), "The token does not rise");
		}
		if (lossesExpected) {
			for (Use other : others) {
				this.world.check(
						(use.reads && other.reads) || !(other.lease.isHeld() && lease.isHeld() && other.lease.isHeld()),
						"Two conflicting leases are held");
			}
		}
		else {
			this.world.check(use.reads ? others.stream().allMatch(Use::reads) : others.size() < permits(request),
					"Mutual exclusion is violated");
			this.world.check(use.reads || others.stream().noneMatch((other) -> other.token == use.token),
					"Two owners have one token");
			this.world.check(!exclusive || own.stream().allMatch((other) -> other.token == use.token),
					"One owner has two tokens");
		}
	}

	void exit(Lease lease) {
		this.open.removeIf((use) -> use.lease == lease);
	}

	private static int permits(LockRequest request) {
		Integer permits = request.settings().permits();
		return (permits != null) ? permits : 1;
	}

	private record Use(Lease lease, LockOwner owner, boolean reads, long token) {
	}

}
