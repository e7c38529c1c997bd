package io.distributedlock.engine.stats;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

import io.distributedlock.LockSettings;

/**
 * Remembers with which settings each of the first thousand lock names was last asked for.
 */
public final class SettingsInForce {

	private final Map<String, AtomicReference<LockSettings>> names = new ConcurrentHashMap<>();

	public void asked(String name, LockSettings settings) {
		AtomicReference<LockSettings> latest = this.names.get(name);
		if (latest == null) {
			if (this.names.size() < Statistics.MAX_NAMES) {
				this.names.putIfAbsent(name, new AtomicReference<>(settings));
			}
		}
		else if (!latest.get().equals(settings)) {
			latest.set(settings);
		}
	}

	public Map<String, LockSettings> snapshot(Function<LockSettings, String> storeName) {
		Map<String, LockSettings> byName = new TreeMap<>();
		this.names.forEach((name, latest) -> {
			LockSettings settings = latest.get();
			byName.put(name, settings.withStore(storeName.apply(settings)));
		});
		return Collections.unmodifiableMap(byName);
	}

}
