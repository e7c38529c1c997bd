package io.distributedlock.boot.autoconfigure.engine;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * It is not clear which store keeps the locks that name none.
 */
public final class LockStoreChoiceException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	private final transient @Nullable String chosen;

	private final transient List<String> stores;

	public LockStoreChoiceException(@Nullable String chosen, List<String> stores) {
		super((chosen != null) ? "There is no lock store '" + chosen + "'. The available stores are " + stores + "."
				: "There are several lock stores " + stores
						+ ", but no default store is configured. Set distributed-lock.store.");
		this.chosen = chosen;
		this.stores = List.copyOf(stores);
	}

	public @Nullable String chosen() {
		return this.chosen;
	}

	public List<String> stores() {
		return this.stores;
	}

}
