package io.distributedlock;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The leases that one owner has opened and not closed, in the order in which it opened
 * them. Opening, finding and closing one take the same time however many keys there are
 * and however many leases are lost: an owner may have hundreds of thousands, and the loss
 * of some must not slow down the work on the others.
 * <p>
 * Not safe for use by many threads: {@link LockOwner} guards it.
 */
final class OpenLeases {

	/** Up to so many leases are looked through one by one. */
	private static final int FEW = 16;

	private @Nullable Entry innermost;

	private int size;

	/** The innermost of each key; null as long as there are few. */
	private @Nullable Map<LockKey, Entry> byKey;

	/** Lost leases that no code has any more; null until one is lost. */
	private @Nullable ReferenceQueue<Lease> unreachable;

	/** The leases that other owners are nested in; null until there is one. */
	private @Nullable Map<Entry, EnclosingLease> enclosing;

	/**
	 * Adds a lease.
	 * @param encloses whether work that starts while it is open is nested in it
	 * @param confined whether the owner's thread has acquired it
	 */
	void add(Lease lease, boolean encloses, boolean confined) {
		forgetUnreachable();
		Entry added = new Entry(lease);
		added.encloses = encloses;
		added.confined = confined;
		added.outerOfKey = (this.byKey != null) ? this.byKey.put(lease.key(), added) : innermostOf(lease.key());
		added.outer = this.innermost;
		if (this.innermost != null) {
			this.innermost.inner = added;
		}
		this.innermost = added;
		if (++this.size > FEW && this.byKey == null) {
			this.byKey = new HashMap<>();
			for (Entry each = added; each != null; each = each.outer) {
				this.byKey.putIfAbsent(each.key(), each);
			}
		}
	}

	void remove(Lease lease) {
		Entry found = find(lease);
		if (found != null) {
			remove(found);
		}
	}

	/** Forgets the lease as soon as no code has it any more, unless it is kept. */
	void lost(Lease lease) {
		Entry found = find(lease);
		if (found != null && found.held != null && !found.kept) {
			if (this.unreachable == null) {
				this.unreachable = new ReferenceQueue<>();
			}
			found.lost = new Lost(lease, found, this.unreachable);
			found.held = null;
			if (this.byKey != null) {
				// The map must not retain the original key either.
				this.byKey.put(found.key(), this.byKey.remove(found.key()));
			}
		}
	}

	/** Forgets the lease as soon as no code has it any more, even if it is kept. */
	void engineClosed(Lease lease) {
		Entry found = find(lease);
		if (found != null) {
			found.kept = false;
			lost(lease);
			if (this.enclosing != null && this.enclosing.containsKey(found)) {
				this.enclosing.get(found).weaken();
			}
		}
	}

	/** Never forgets the lease, also if it is lost already. */
	void keep(Lease lease) {
		Entry found = find(lease);
		if (found != null) {
			found.kept = true;
			found.held = lease;
			found.lost = null;
		}
	}

	void group(List<? extends Lease> together) {
		Object group = new Object();
		for (Lease lease : together) {
			Entry found = find(lease);
			if (found != null) {
				found.group = group;
			}
		}
	}

	/** Returns the leases that work is nested in if it starts now, outermost first. */
	List<EnclosingLease> enclosing() {
		return enclosing((entry) -> entry.encloses);
	}

	/** Returns the given leases in the form that other owners can be nested in. */
	List<EnclosingLease> enclosing(List<Lease> leases) {
		Set<Lease> selected = new HashSet<>(leases);
		return enclosing((entry) -> selected.contains(entry.lease()));
	}

	private List<EnclosingLease> enclosing(Predicate<Entry> filter) {
		List<EnclosingLease> found = new ArrayList<>();
		for (Entry each = this.innermost; each != null; each = each.outer) {
			Lease lease = each.lease();
			if (filter.test(each) && lease != null) {
				if (this.enclosing == null) {
					this.enclosing = new HashMap<>();
				}
				found.add(this.enclosing.computeIfAbsent(each, (entry) -> new EnclosingLease(lease, entry.group)));
			}
		}
		Collections.reverse(found);
		return found;
	}

	/** Returns the leases that only their owner can close, outermost first. */
	List<Lease> kept() {
		return all().stream().filter((lease) -> Objects.requireNonNull(find(lease), "entry").kept).toList();
	}

	boolean isConfined(Lease lease) {
		Entry found = find(lease);
		return found != null && found.confined;
	}

	boolean isOutsideCall(Lease lease) {
		Entry found = find(lease);
		return found != null && found.confined && !found.encloses;
	}

	/** Ends the nesting of other owners in a lease that stays open. */
	void stopEnclosing(Lease lease) {
		Entry found = find(lease);
		if (found != null) {
			stopEnclosing(found);
		}
	}

	private void stopEnclosing(Entry entry) {
		entry.encloses = false;
		entry.confined = false;
		EnclosingLease shared = (this.enclosing != null) ? this.enclosing.remove(entry) : null;
		if (shared != null) {
			shared.end();
		}
	}

	/** Returns all, outermost first. */
	List<Lease> all() {
		if (this.innermost == null) {
			return List.of();
		}
		List<Lease> leases = new ArrayList<>(this.size);
		for (Entry each = this.innermost; each != null; each = each.outer) {
			each.addTo(leases);
		}
		return outermostFirst(leases);
	}

	/** Returns those of a key, outermost first. */
	List<Lease> of(LockKey key) {
		Entry first = innermostOf(key);
		if (first == null) {
			return List.of();
		}
		List<Lease> leases = new ArrayList<>(2);
		for (Entry each = first; each != null; each = each.outerOfKey) {
			each.addTo(leases);
		}
		return outermostFirst(leases);
	}

	/**
	 * Returns the innermost lease of a name, and before it those of its group that have
	 * that name too.
	 */
	List<Lease> innermost(String name) {
		List<Lease> leases = new ArrayList<>(1);
		Object group = null;
		for (Entry each = this.innermost; each != null && (leases.isEmpty() || group != null); each = each.outer) {
			if ((leases.isEmpty() || each.group == group) && each.key().name().equals(name)) {
				each.addTo(leases);
				group = each.group;
			}
		}
		return outermostFirst(leases);
	}

	private static List<Lease> outermostFirst(List<Lease> innermostFirst) {
		Collections.reverse(innermostFirst);
		return Collections.unmodifiableList(innermostFirst);
	}

	private @Nullable Entry innermostOf(LockKey key) {
		if (this.byKey != null) {
			return this.byKey.get(key);
		}
		Entry each = this.innermost;
		while (each != null && !each.key().equals(key)) {
			each = each.outer;
		}
		return each;
	}

	private @Nullable Entry find(Lease lease) {
		Entry each = innermostOf(lease.key());
		while (each != null && each.lease() != lease) {
			each = each.outerOfKey;
		}
		return each;
	}

	private void remove(Entry entry) {
		stopEnclosing(entry);
		removeFromItsKey(entry);
		if (entry.outer != null) {
			entry.outer.inner = entry.inner;
		}
		if (entry.inner != null) {
			entry.inner.outer = entry.outer;
		}
		else {
			this.innermost = entry.outer;
		}
		entry.lost = null;
		if (--this.size == 0) {
			this.byKey = null;
		}
	}

	private void removeFromItsKey(Entry entry) {
		LockKey key = entry.key();
		Entry each = Objects.requireNonNull(innermostOf(key), "entry");
		if (each != entry) {
			while (each.outerOfKey != entry) {
				each = Objects.requireNonNull(each.outerOfKey, "entry");
			}
			each.outerOfKey = entry.outerOfKey;
		}
		else if (this.byKey != null) {
			this.byKey.compute(key, (same, former) -> entry.outerOfKey);
		}
	}

	/** Lost leases that nobody can close any more must not pile up. */
	private void forgetUnreachable() {
		if (this.unreachable == null) {
			return;
		}
		for (Reference<?> gone = this.unreachable.poll(); gone != null; gone = this.unreachable.poll()) {
			// It may have been closed before it became unreachable.
			if (gone instanceof Lost lost && lost.entry.lost == lost) {
				remove(lost.entry);
			}
		}
	}

	/**
	 * A lease that was opened. There is one for every lease that is held, so it links to
	 * its neighbours itself instead of standing in lists.
	 */
	private static final class Entry {

		/** Either this or {@link #lost} is set. */
		private @Nullable Lease held;

		private @Nullable Lost lost;

		/** Nobody else has it in hand. */
		private boolean kept;

		/** Work that starts now is nested in it. */
		private boolean encloses;

		/** The owner's thread has acquired it, and is expected to close it. */
		private boolean confined;

		/** The same for all that were taken together. */
		private @Nullable Object group;

		private @Nullable Entry outer;

		private @Nullable Entry inner;

		private @Nullable Entry outerOfKey;

		Entry(Lease lease) {
			this.held = lease;
		}

		LockKey key() {
			return (this.held != null) ? this.held.key() : Objects.requireNonNull(this.lost, "lost").key;
		}

		/** Returns the lease, null if it was lost and nobody has it any more. */
		@Nullable Lease lease() {
			return (this.lost != null) ? this.lost.get() : this.held;
		}

		void addTo(List<Lease> leases) {
			Lease lease = lease();
			if (lease != null) {
				leases.add(lease);
			}
		}

	}

	private static final class Lost extends WeakReference<Lease> {

		private final LockKey key;

		private final Entry entry;

		Lost(Lease lease, Entry entry, ReferenceQueue<Lease> unreachable) {
			super(lease, unreachable);
			this.key = lease.key().idOnly();
			this.entry = entry;
		}

	}

}
