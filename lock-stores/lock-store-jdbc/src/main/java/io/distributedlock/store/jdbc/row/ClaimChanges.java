package io.distributedlock.store.jdbc.row;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * What became of the claims of one lock between reading and writing.
 */
public final class ClaimChanges {

	private final Map<String, Claim> read = new HashMap<>(2);

	private final List<Claim> removed = new ArrayList<>(1);

	private final List<Claim> added = new ArrayList<>(1);

	private final List<Claim> updated = new ArrayList<>(1);

	void read(Claim claim) {
		this.read.put(claim.row(), claim);
	}

	/**
	 * Finds what differs.
	 */
	void compare(Collection<Claim> places, Collection<Claim> shares) {
		Map<String, Claim> left = new HashMap<>(this.read);
		for (Collection<Claim> all : List.of(places, shares)) {
			for (Claim claim : all) {
				Claim before = left.remove(claim.row());
				if (before == null) {
					this.added.add(claim);
				}
				else if (!before.equals(claim)) {
					this.updated.add(claim);
				}
			}
		}
		this.removed.addAll(left.values());
	}

	boolean isEmpty() {
		return this.removed.isEmpty() && this.added.isEmpty() && this.updated.isEmpty();
	}

	/**
	 * Returns the added or updated claim, if that is the only change.
	 */
	public @Nullable Claim onlyWritten() {
		if (!this.removed.isEmpty() || this.added.size() + this.updated.size() != 1) {
			return null;
		}
		return (this.added.isEmpty() ? this.updated : this.added).get(0);
	}

	/**
	 * Returns whether a queue entry differs from the stored one only in its expiry.
	 */
	public boolean isRefresh(Claim entry) {
		Claim before = this.read.get(entry.row());
		return before != null && entry.state() == Claim.State.WAITING
				&& entry.equals(before.again(before.attempt(), entry.expiresAt()));
	}

	public List<Claim> removed() {
		return this.removed;
	}

	public List<Claim> added() {
		return this.added;
	}

	public List<Claim> updated() {
		return this.updated;
	}

}
