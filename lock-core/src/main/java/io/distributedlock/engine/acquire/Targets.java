package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.settings.Profiles;
import io.distributedlock.engine.stats.Policies;
import io.distributedlock.engine.stats.SettingsInForce;
import io.distributedlock.policy.ConfiguredSettings;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what requests ask for, and of which store. What a request leaves open comes
 * from the settings of its name, and from the defaults; policies have the last word.
 * <p>
 * Bad input is refused here, before any gate is entered: settings that do not go
 * together, a store that there is not or that cannot do what is asked of it, and several
 * requests that contradict each other. Safe for use by many threads.
 */
public final class Targets {

	private final SettingsInForce inForce = new SettingsInForce();

	private final ConfiguredSettings configured;

	private final Function<String, LockSettings> entries;

	private final Policies policies;

	private final Map<String, StoreGates> stores;

	private final StoreGates defaultGates;

	private final Profiles profiles = new Profiles();

	private final KeyForms forms = new KeyForms();

	/**
	 * Makes the targets of an context.
	 * @param locks the {@linkplain #resolve resolved} settings of single names
	 * @param entries the same settings as they were configured
	 */
	public Targets(LockSettings defaults, Map<String, LockSettings> locks, Map<String, LockSettings> entries,
			UnaryOperator<String> entryNames, Policies policies, Map<String, StoreGates> stores, String defaultStore) {
		this.configured = new ConfiguredSettings(defaults,
				(name) -> locks.getOrDefault(entryNames.apply(name), LockSettings.NONE));
		this.entries = (name) -> entries.getOrDefault(entryNames.apply(name), LockSettings.NONE);
		this.policies = policies;
		this.stores = stores;
		this.defaultGates = gates(defaultStore);
	}

	/**
	 * Fills the settings of single names.
	 * @throws IllegalArgumentException if those of a name contradict each other
	 */
	public static Map<String, LockSettings> resolve(Map<String, LockSettings> locks, LockSettings defaults) {
		ConfiguredSettings configured = new ConfiguredSettings(defaults,
				(name) -> locks.getOrDefault(name, LockSettings.NONE));
		Map<String, LockSettings> resolved = new HashMap<>();
		locks.keySet().forEach((name) -> {
			try {
				resolved.put(name, configured.ofName(name));
			}
			catch (IllegalArgumentException ex) {
				throw new IllegalArgumentException("Settings of lock '" + Printable.of(name) + "': " + ex.getMessage(),
						ex);
			}
		});
		return resolved;
	}

	/**
	 * Returns what holds for a name.
	 */
	public LockSettings settings(String name) {
		return this.configured.ofName(name);
	}

	public Map<String, LockSettings> settingsInForce() {
		return this.inForce.snapshot((settings) -> gates(settings.store()).name());
	}

	/**
	 * Returns a request for a lock that is held until somebody unlocks it. The max-hold
	 * that is meant for all locks does not end it; one that the request or the
	 * configuration of its name has does.
	 */
	public LockRequest untilUnlocked(LockRequest request) {
		return (request.settings().maxHold() != null || this.entries.apply(request.key().name()).maxHold() != null)
				? request : request.withMaxHold(LockSettings.MAX_DURATION);
	}

	/**
	 * Returns the settings of a request, all given but perhaps the store.
	 * @throws IllegalArgumentException if they contradict each other
	 */
	public LockSettings settings(LockRequest request) {
		try {
			return checked(request, this.configured.ofRequest(request));
		}
		catch (IllegalArgumentException ex) {
			throw new IllegalArgumentException("Lock '" + request.key().toDisplayString() + "': " + ex.getMessage(),
					ex);
		}
	}

	private static LockSettings checked(LockRequest request, LockSettings settings) {
		if (request.mode() == LockMode.READ) {
			Duration minHold = settings.minHold();
			if ((minHold != null && !minHold.isZero()) || settings.keepFor() != null) {
				throw new IllegalArgumentException("mode = READ cannot be combined with minHold or keepFor, because"
						+ " a read lock cannot keep a key locked after its release."
						+ " Remove minHold and keepFor, or use mode = WRITE.");
			}
			if (Boolean.TRUE.equals(settings.fair())) {
				throw new IllegalArgumentException(
						"mode = READ cannot be combined with fair = true, because the readers of an instance"
								+ " share one queue entry. Remove fair. Waiting writers are not starved without it.");
			}
			if (settings.permits() != null && settings.permits() > 1) {
				throw new IllegalArgumentException("mode = READ cannot be combined with permits = " + settings.permits()
						+ ". Remove one of the two settings.");
			}
		}
		return settings;
	}

	/**
	 * Returns what a request is at the gates.
	 * @throws IllegalArgumentException if its policy cannot be followed, or its store
	 * cannot do what it asks for, or its name has keys in another form
	 */
	public Profile profile(LockRequest request, LockSettings resolved, StoreGates gates) {
		LockSettings settings = this.policies.apply(request, resolved);
		Profile profile = this.profiles.of(request, settings);
		if (!profile.isAlone()) {
			String missing = missing(gates.calls().store(), request.mode(), settings);
			if (missing != null) {
				throw new IllegalArgumentException("Lock '" + request.key().toDisplayString() + "': " + missing);
			}
		}
		this.forms.check(request.key());
		this.inForce.asked(request.key().name(), settings);
		return profile;
	}

	/**
	 * Says what a store cannot do that a lock asks for.
	 */
	private static @Nullable String missing(LockStore store, LockMode mode, LockSettings settings) {
		boolean shares = store instanceof SharedLockStore;
		if (mode == LockMode.READ && !shares) {
			return "the lock store '" + store.name()
					+ "' does not support read locks. Use mode = WRITE, or use another store.";
		}
		boolean semaphore = settings.permits() != null && settings.permits() > 1;
		if (semaphore && !shares) {
			return "the lock store '" + store.name()
					+ "' does not support semaphores. Use permits = 1, or use another store.";
		}
		if (Boolean.TRUE.equals(settings.fair()) && !semaphore && !(store instanceof FairLockStore)) {
			return "the lock store '" + store.name()
					+ "' does not support fair locks. Remove fair = true, or use another store.";
		}
		return null;
	}

	/**
	 * Returns a store.
	 * @param store its name, null for the default one
	 * @throws IllegalArgumentException if there is none of that name
	 */
	public StoreGates gates(@Nullable String store) {
		if (store == null) {
			return this.defaultGates;
		}
		StoreGates gates = this.stores.get(store);
		return (gates != null) ? gates
				: this.stores.values()
					.stream()
					.filter((each) -> each.name().equalsIgnoreCase(store))
					.findFirst()
					.orElseThrow(() -> new IllegalArgumentException("The lock store '" + Printable.of(store)
							+ "' does not exist. Available stores: " + String.join(", ", this.stores.keySet()) + "."));
	}

	/**
	 * Returns what a request asks for.
	 * @throws IllegalArgumentException if it contradicts itself, its policy or its store
	 */
	public Target of(LockRequest request) {
		LockSettings settings = settings(request);
		StoreGates gates = gates(settings.store());
		return new Target(gates, request, profile(request, settings, gates));
	}

	/**
	 * Returns what several requests ask for, in their order.
	 * @throws IllegalArgumentException as {@link #of}, or if they contradict each other
	 */
	public List<Target> each(Collection<LockRequest> requests) {
		List<Target> targets = requests.stream().map(this::of).toList();
		rejectContradictions(targets.stream().sorted(Target.ORDER).toList());
		return targets;
	}

	/**
	 * Returns what several requests ask for, each lock once, in the order in which all
	 * callers take them.
	 * @throws IllegalArgumentException as {@link #each}, or if there are none
	 */
	public List<Target> sorted(Collection<LockRequest> requests) {
		if (requests.isEmpty()) {
			throw new IllegalArgumentException(
					"There are no locks to acquire. Skip the call if the collection of requests is empty.");
		}
		return rejectContradictions(requests.stream().map(this::of).sorted(Target.ORDER).toList());
	}

	/**
	 * Refuses a batch that wants one lock in two ways: an owner could be in its own way.
	 * @param sorted the locks, the same ones next to each other
	 * @return each of them once
	 */
	private static List<Target> rejectContradictions(List<Target> sorted) {
		List<Target> targets = new ArrayList<>(sorted.size());
		for (Target next : sorted) {
			Target last = targets.isEmpty() ? null : targets.get(targets.size() - 1);
			if (last == null || !last.isSameLock(next)) {
				targets.add(next);
			}
			else if (!isSame(last, next)) {
				throw new IllegalArgumentException("Lock '" + next.key().toDisplayString()
						+ "' is requested twice with different settings. Remove one of the two requests.");
			}
		}
		return targets;
	}

	private static boolean isSame(Target one, Target other) {
		// An adaptive ttl may have changed between the two.
		return one.request().mode() == other.request().mode() && (one.profile().equals(other.profile())
				|| one.request().settings().equals(other.request().settings()));
	}

	/**
	 * Returns on whose behalf several locks are asked for.
	 * @param caller if the requests name nobody
	 * @throws IllegalArgumentException if they name different owners
	 */
	public static LockOwner ownerOf(List<Target> targets, LockOwner caller) {
		LockOwner explicit = targets.get(0).request().owner();
		for (Target target : targets) {
			if (target.request().owner() != explicit) {
				throw new IllegalArgumentException("Locks '" + targets.get(0).key().toDisplayString() + "' and '"
						+ target.key().toDisplayString()
						+ "' are requested together, but for different owners. Use the same owner for all requests.");
			}
		}
		return (explicit != null) ? explicit : caller;
	}

}
