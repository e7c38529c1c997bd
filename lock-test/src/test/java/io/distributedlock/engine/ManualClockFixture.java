package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/**
 * An engine and a store with separate manual clocks. The store can therefore lose its
 * records while the engine still considers them valid.
 */
@Timeout(60)
public abstract class ManualClockFixture extends EngineFixture {

	/** Long enough that no command times out on a slow machine. */
	protected static final Duration TTL = Duration.ofMinutes(10);

	protected static final Duration TIMEOUT = Duration.ofSeconds(10);

	protected final ManualTicker engineClock = new ManualTicker();

	protected final ManualTicker storeClock = new ManualTicker();

	private final InMemoryLockServer records = InMemoryLockServer.builder().ticker(this.storeClock).build();

	protected final FaultyLockStore store = FaultyLockStore.around(this.records.connect("local"));

	protected final List<Consumer<Lease>> acquisitionCallbacks = new CopyOnWriteArrayList<>();

	protected LockEngine local;

	protected LockEngine remote;

	@BeforeEach
	void createEngines() {
		this.local = engineOn(this.store.store(), this::customizeLocal);
		this.remote = engineOn(this.records.connect("remote"), UnaryOperator.identity());
	}

	protected LockEngine.Builder customizeLocal(LockEngine.Builder builder) {
		return builder;
	}

	private LockEngine engineOn(LockStore store, UnaryOperator<LockEngine.Builder> customizer) {
		return engine((builder) -> customizer.apply(builder)
			.store(store)
			.ticker(this.engineClock)
			.commandTimeout(Duration.ofSeconds(30))
			.deadlockDetection(false)
			.listener(new LockListener() {

				@Override
				public void onAcquired(Lease lease, Duration waited) {
					ManualClockFixture.this.acquisitionCallbacks.forEach((callback) -> callback.accept(lease));
				}

			}));
	}

	/** Returns a request of a new owner that waits for an hour. */
	protected static LockRequest request(String name) {
		return LockRequest.of(name)
			.withTtl(TTL)
			.withMaxHold(Duration.ofHours(5))
			.withWaitTime(Duration.ofHours(1))
			.withOwner(LockOwner.create("test"));
	}

	protected static Fault outage() {
		return Fault.failBefore(new StoreException("Connection refused", false, true, null));
	}

	/** Removes all records from the store without notifying an engine. */
	protected void loseRecords() {
		this.storeClock.advance(Duration.ofDays(1));
	}

	protected HeldRequest heldRequest(int index) {
		eventually().until(() -> this.store.heldBack().size() > index);
		return this.store.heldBack().get(index);
	}

	/** Returns whether another instance can acquire the lock immediately. */
	protected boolean isFree(String name) {
		return this.remote.tryAcquire(request(name).withWaitTime(Duration.ZERO)).map(Lease::release).isPresent();
	}

}
