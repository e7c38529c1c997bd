package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.boot.autoconfigure.endpoint.LockDescriptor.StoredLockDescriptor;
import io.distributedlock.text.Printable;

import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;

/**
 * The part of the incident page that shows the result of a lookup.
 */
final class LookupSection {

	private final HtmlPage page;

	LookupSection(HtmlPage page) {
		this.page = page;
	}

	void write(Supplier<LockDescriptor> search) {
		try {
			write(search.get());
		}
		catch (InvalidEndpointRequestException ex) {
			this.page.element("h2", "Lookup");
			this.page.element("p", "The lookup failed, so the lock may be held. " + ex.getReason());
		}
	}

	private void write(LockDescriptor lock) {
		this.page.element("h2", "Lookup of " + Printable.ofId(lock.id()));
		this.page.element("p", summary(lock));
		if (lock.stored() != null) {
			write(lock.stored());
		}
		this.page.table(lock.local(), List.of("Owner on this instance", "Held for", "Token"),
				(lease) -> List.of(lease.owner(), lease.held(), LocksPage.token(lease)));
		if (lock.localWaiters() > 0) {
			this.page.element("p", "Waiting callers on this instance: " + lock.localWaiters());
		}
	}

	private static String summary(LockDescriptor lock) {
		if (lock.error() != null) {
			return "The state of the lock is unknown. " + lock.error();
		}
		String store = "store '" + lock.store() + "'";
		return switch ((lock.stored() != null) ? lock.stored().state() : State.FREE) {
			case HELD -> "The lock is held in " + store + ".";
			case SHARED -> "The lock has read locks or permits in " + store + ".";
			case RESERVED -> "The lock is reserved for a waiting instance in " + store + ".";
			case COOLING -> "The lock has no holder, but minHold or keepFor keeps its key in " + store + ".";
			case FREE -> free(lock, store);
		};
	}

	/**
	 * Repeats the exact name and parts, because a typing error also finds a free lock.
	 */
	private static String free(LockDescriptor lock, String store) {
		// A hashed id can omit both the name and the parts.
		if (lock.id().contains("~")) {
			return "The lock is not held in " + store + ".";
		}
		if (lock.key().isEmpty()) {
			return "No key was specified. Locks with the name " + quote(lock.name()) + " and a key may be held, so"
					+ " enter the key in its field. The lock without a key is free in " + store + ".";
		}
		return "The lock is not held in " + store + ". Its name is " + quote(lock.name()) + ", and its key is "
				+ lock.key().stream().map(LookupSection::quote).collect(Collectors.joining(", "))
				+ ". Enter each part of a key on a separate line."
				+ " The first part of a tenant's key names the tenant, as in @tenant=acme.";
	}

	private static String quote(String text) {
		return "'" + Printable.of(text) + "'";
	}

	private void write(StoredLockDescriptor stored) {
		if (stored.state() == State.COOLING) {
			this.page.table(List.of(stored), List.of("State", "Remaining", "Period"),
					(kept) -> List.of(kept.state(), kept.remaining(), Objects.toString(kept.period(), "")));
		}
		else if (stored.holder() != null && stored.shares().isEmpty()) {
			this.page.table(List.of(stored), List.of("Holder", "Since", "Remaining", "Token"),
					(held) -> List.of(Objects.toString(held.holder()), Objects.toString(held.since(), ""),
							held.remaining(), Objects.toString(held.lastToken(), "")));
		}
		this.page.table(stored.shares(), List.of("Holder", "State", "Remaining", "Token"),
				(share) -> List.of(Objects.toString(share.instance(), "none"), share.state(), share.remaining(),
						Objects.toString(share.token(), "")));
		this.page.table(stored.queue(), List.of("Waiting instance", "Since"),
				(entry) -> List.of(entry.instance() + (entry.alive() ? "" : " (not responding)"), entry.since()));
	}

}
