package io.distributedlock.store.etcd.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BinaryOperator;

import org.jspecify.annotations.Nullable;

/**
 * A thread-safe map of limited size that evicts the least recently used entry.
 *
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public final class RecentEntries<K, V> {

	private final Map<K, V> entries = new LinkedHashMap<>(16, 0.75f, true);

	private final int capacity;

	public RecentEntries(int capacity) {
		this.capacity = capacity;
	}

	public synchronized @Nullable V get(K key) {
		return this.entries.get(key);
	}

	/**
	 * Adds a value.
	 * @param choice selects between the existing value and the new one
	 * @return the value that the key has now
	 */
	public synchronized V merge(K key, V value, BinaryOperator<V> choice) {
		V merged = this.entries.merge(key, value, choice);
		if (this.entries.size() > this.capacity) {
			this.entries.remove(this.entries.keySet().iterator().next());
		}
		return merged;
	}

	public synchronized void remove(K key) {
		this.entries.remove(key);
	}

}
