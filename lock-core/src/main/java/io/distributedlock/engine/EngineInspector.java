package io.distributedlock.engine;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.deadlock.DeadlockDetector;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.store.StoreInspection;
import io.distributedlock.hook.ObservedHoldTime;
import io.distributedlock.hook.StoreActivity;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link LockEngine} that implements {@link LockInspector}.
 */
abstract class EngineInspector implements LockInspector {

	final EngineParts parts;

	EngineInspector(EngineParts parts) {
		this.parts = parts;
	}

	@Override
	public List<String> stores() {
		List<String> names = new ArrayList<>(this.parts.stores().keySet());
		names.remove(gates(null).name());
		names.add(0, gates(null).name());
		return List.copyOf(names);
	}

	@Override
	public List<HeldLock> held() {
		return this.parts.stores()
			.values()
			.stream()
			.flatMap((gates) -> gates.all().stream())
			.flatMap((gate) -> gate.held().stream())
			.sorted(Comparator.comparing(HeldLock::held).reversed())
			.toList();
	}

	@Override
	public List<WaitedLock> waiting() {
		return this.parts.stores()
			.values()
			.stream()
			.flatMap((gates) -> gates.all().stream())
			.map(KeyGate::waited)
			.filter(Objects::nonNull)
			.sorted(Comparator.comparingInt(WaitedLock::waiters).reversed())
			.toList();
	}

	@Override
	public List<LockStatistics> statistics() {
		return this.parts.statistics().snapshot();
	}

	@Override
	public List<HotLock> hotKeys() {
		return this.parts.hotKeys().snapshot();
	}

	@Override
	public List<ObservedHoldTime> observedHoldTimes() {
		return this.parts.context().policies().observed();
	}

	@Override
	public Map<String, LockSettings> settingsInForce() {
		return this.parts.targets().settingsInForce();
	}

	@Override
	public List<StoreActivity> storeActivity() {
		return this.parts.stores()
			.values()
			.stream()
			.map((gates) -> gates.calls().answers().snapshot(gates.name()))
			.toList();
	}

	@Override
	public List<StoreServer> servers(String store, @Nullable LockKey key) {
		return inspection(store).servers(key);
	}

	@Override
	public Optional<Instant> grantedAt(String store, long fencingToken) {
		return inspection(store).grantedAt(fencingToken);
	}

	@Override
	public Optional<StoredLock> find(LockKey key, @Nullable String store) {
		return gates(store).inspect(key, inspection(store));
	}

	@Override
	public boolean forceRelease(LockKey key, @Nullable String store, long fencingToken) {
		return inspection(store).forceRelease(key, fencingToken);
	}

	@Override
	public boolean clearKeptKey(LockKey key, @Nullable String store, String period) {
		return gates(store).clearKeptKey(key, Objects.requireNonNull(period, "period"), inspection(store));
	}

	private StoreInspection inspection(@Nullable String store) {
		return new StoreInspection(gates(store).calls(), this.parts.commandTimeout());
	}

	StoreGates gates(@Nullable String store) {
		return this.parts.targets().gates(store);
	}

	/** Returns how many keys this instance has anything to do with at this moment. */
	int gateCount() {
		return this.parts.stores().values().stream().mapToInt((gates) -> gates.all().size()).sum();
	}

	DeadlockDetector deadlocks() {
		return this.parts.callers().deadlocks();
	}

}
