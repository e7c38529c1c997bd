package io.distributedlock;

import java.time.Duration;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * What a caller asks for: a {@link LockKey}, the {@link LockSettings} that this code
 * insists on, and optionally an explicit owner. Immutable, safe to share and to use
 * again.
 *
 * <pre>{@code
 * LockRequest request = LockRequest.of("stock", productId).withTtl(Duration.ofSeconds(10)).withWaitTime(Duration.ofSeconds(2));
 * }</pre>
 */
public final class LockRequest {

	private static final int DECLARED = 1;

	private static final int WORK = 2;

	private static final int GLOBAL = 4;

	private static final int DUPLICATE_CHECK = 8;

	private static final int MANAGED = 16;

	private final LockKey key;

	private final LockSettings settings;

	private final LockMode mode;

	private final @Nullable LockOwner owner;

	private final int flags;

	/** The resolver that has determined the key, or null. */
	private final @Nullable LockTenantResolver scopedBy;

	private LockRequest(LockKey key, LockSettings settings, LockMode mode, @Nullable LockOwner owner, int flags,
			@Nullable LockTenantResolver scopedBy) {
		this.key = Objects.requireNonNull(key, "key");
		this.settings = Objects.requireNonNull(settings, "settings");
		this.mode = Objects.requireNonNull(mode, "mode");
		this.owner = owner;
		this.flags = flags;
		this.scopedBy = scopedBy;
	}

	/**
	 * Asks for a lock with the configured settings.
	 * @param name what the lock protects
	 * @param keyParts what tells this instance from the others
	 * @return the request
	 * @throws IllegalArgumentException see {@link LockKey#of}
	 */
	public static LockRequest of(String name, @Nullable Object... keyParts) {
		return new LockRequest(LockKey.of(name, keyParts), LockSettings.NONE, LockMode.WRITE, null, 0, null);
	}

	/**
	 * Asks for a lock with the given settings.
	 * @param key what is locked
	 * @param settings what this code insists on; what is open there comes from the
	 * configuration
	 * @return the request
	 */
	public static LockRequest of(LockKey key, LockSettings settings) {
		return new LockRequest(key, settings, LockMode.WRITE, null, 0, null);
	}

	/**
	 * Returns a request that differs in how long the store keeps a grant without renewal.
	 * @param ttl at least {@link LockSettings#MIN_TTL}
	 * @return the new request
	 * @throws IllegalArgumentException if the ttl is out of range
	 */
	public LockRequest withTtl(Duration ttl) {
		return with(this.settings.withTtl(Objects.requireNonNull(ttl, "ttl")));
	}

	/**
	 * Returns a request that differs in how long the caller is willing to wait.
	 * @param waitTime zero for one try
	 * @return the new request
	 * @throws IllegalArgumentException if the time is negative
	 */
	public LockRequest withWaitTime(Duration waitTime) {
		return with(this.settings.withWaitTime(Objects.requireNonNull(waitTime, "waitTime")));
	}

	/**
	 * Returns a request that differs in whether the watchdog renews the lease.
	 * @param renew false to let the lease end after its ttl
	 * @return the new request
	 */
	public LockRequest withRenew(boolean renew) {
		return with(this.settings.withRenew(renew));
	}

	/**
	 * Returns a request that differs in how long the key stays taken at least.
	 * @param minHold counted from acquisition, zero for none
	 * @return the new request
	 * @throws IllegalArgumentException if the time is negative or longer than the
	 * max-hold of this request
	 */
	public LockRequest withMinHold(Duration minHold) {
		return with(this.settings.withMinHold(Objects.requireNonNull(minHold, "minHold")));
	}

	/**
	 * Returns a request that differs in how long the watchdog renews at most.
	 * @param maxHold counted from acquisition
	 * @return the new request
	 * @throws IllegalArgumentException if the time is not positive or shorter than the
	 * min-hold of this request
	 */
	public LockRequest withMaxHold(Duration maxHold) {
		return with(this.settings.withMaxHold(Objects.requireNonNull(maxHold, "maxHold")));
	}

	/**
	 * Returns a request that differs in how long the key stays taken after work that
	 * ended normally. {@link LockTemplate#execute} applies it. After
	 * {@link LockTemplate#acquire}, call {@link Lease#keep()}.
	 * @param keepFor counted from acquisition
	 * @return the new request
	 * @throws IllegalArgumentException if the time is not positive
	 */
	public LockRequest withKeepFor(Duration keepFor) {
		return with(this.settings.withKeepFor(Objects.requireNonNull(keepFor, "keepFor")));
	}

	/**
	 * Returns a request that differs in whether the lock is fair. The order applies only
	 * to callers that request it, and can change under overload. A fair semaphore also
	 * gives each lease a new token.
	 * @param fair true to serve the callers of all instances in order of arrival
	 * @return the new request
	 */
	public LockRequest withFair(boolean fair) {
		return with(this.settings.withFair(fair));
	}

	/**
	 * Returns a request that differs in how many may hold the key at once. All that use
	 * the key should give the same number; where they differ, each is let in as long as
	 * fewer than its own number hold the key.
	 * @param permits one for an ordinary lock
	 * @return the new request
	 * @throws IllegalArgumentException if the number is out of range; a request that
	 * reads is refused when it is used
	 */
	public LockRequest withPermits(int permits) {
		return with(this.settings.withPermits(permits));
	}

	/**
	 * Returns a request that differs in whether it is refused at once if it could
	 * probably not be served within its wait time.
	 * @param shed whether to refuse it with
	 * {@link LockNotAcquiredException.Reason#PREDICTED_TIMEOUT} instead of letting it
	 * wait in vain
	 * @return the new request
	 * @throws IllegalArgumentException if it contradicts the other settings
	 */
	public LockRequest withShed(boolean shed) {
		return with(this.settings.withShed(shed));
	}

	/**
	 * Returns a request that differs in whether it shares the lock with others.
	 * @param mode {@link LockMode#WRITE} to be alone, {@link LockMode#READ} to share the
	 * lock with others that read
	 * @return the new request
	 */
	public LockRequest withMode(LockMode mode) {
		return new LockRequest(this.key, this.settings, mode, this.owner, this.flags, this.scopedBy);
	}

	/**
	 * Returns a request for another store.
	 * @param store name of the store
	 * @return the new request
	 */
	public LockRequest withStore(String store) {
		return with(this.settings.withStore(Objects.requireNonNull(store, "store")));
	}

	/**
	 * Returns a request on behalf of an explicit owner. Requests of one owner for one key
	 * re-enter the same grant, on whatever thread they run.
	 * @param owner the owner, or null for the owner of the calling thread
	 * @return the new request
	 */
	public LockRequest withOwner(@Nullable LockOwner owner) {
		return new LockRequest(this.key, this.settings, this.mode, owner, this.flags, this.scopedBy);
	}

	/**
	 * Returns a request whose settings are not what its code insists on, but what was
	 * declared for the lock, in an annotation for instance, with what is configured for
	 * its name filled in. So the ttl may be replaced by one that is learnt
	 * ({@code adaptive-ttl}); the ttl of any other request may not.
	 * @return the new request
	 */
	LockRequest asDeclared() {
		return withFlags(DECLARED | MANAGED);
	}

	/**
	 * Returns a request for work that gives the lock back by itself when it has ended, on
	 * whatever thread that is. An application that stops waits for it, as for a thread
	 * that has a lock. For other leases that belong to no thread it does not wait, since
	 * they may be held until somebody is told to give them back.
	 * @return the new request
	 */
	public LockRequest asWork() {
		return withFlags(WORK);
	}

	/**
	 * Returns a request whose lease is released as soon as it is closed, even inside a
	 * transaction.
	 * @return the new request
	 */
	LockRequest asManaged() {
		return withFlags(MANAGED);
	}

	/**
	 * Returns a request for a lock that all tenants share. A {@link LockTenantResolver}
	 * does not scope its key, and the caller needs no tenant.
	 * @return the new request
	 */
	public LockRequest asGlobal() {
		return new LockRequest(this.key.withoutTenant(), this.settings, this.mode, this.owner, this.flags | GLOBAL,
				null);
	}

	/**
	 * Returns a request that {@link LockTemplate#acquireAll} tries first and without
	 * waiting. Its wait time does not apply to the other locks. It is exempt from the
	 * global order, so use it only for a lock that no caller waits for.
	 * @return the new request
	 */
	public LockRequest asDuplicateCheck() {
		return withFlags(DUPLICATE_CHECK);
	}

	/**
	 * Returns a request for the lock of the given tenant instead of the caller's tenant,
	 * for example in a job that processes one tenant after the other.
	 * @param tenant the tenant
	 * @return the new request
	 * @throws IllegalArgumentException if the tenant is null or blank
	 * @see LockKey#forTenant
	 */
	public LockRequest forTenant(String tenant) {
		return new LockRequest(this.key.forTenant(tenant), this.settings, this.mode, this.owner, this.flags & ~GLOBAL,
				null);
	}

	LockRequest scoped(LockKey stored, LockTenantResolver resolver) {
		return new LockRequest(stored, this.settings, this.mode, this.owner, this.flags, resolver);
	}

	boolean isScopedBy(LockTenantResolver resolver) {
		return this.scopedBy == resolver;
	}

	private LockRequest withFlags(int added) {
		return new LockRequest(this.key, this.settings, this.mode, this.owner, this.flags | added, this.scopedBy);
	}

	private boolean has(int flag) {
		return (this.flags & flag) != 0;
	}

	private LockRequest with(LockSettings changed) {
		return new LockRequest(this.key, changed, this.mode, this.owner, this.flags, this.scopedBy);
	}

	/**
	 * Returns what is locked.
	 * @return the key
	 */
	public LockKey key() {
		return this.key;
	}

	/**
	 * Returns what this code insists on.
	 * @return the settings, each null where the configuration decides
	 */
	public LockSettings settings() {
		return this.settings;
	}

	/**
	 * Returns whether the lock is shared with others that read.
	 * @return the mode
	 */
	public LockMode mode() {
		return this.mode;
	}

	/**
	 * Returns on whose behalf the lock is asked for.
	 * @return the owner, or null for the owner of the calling thread
	 */
	public @Nullable LockOwner owner() {
		return this.owner;
	}

	/**
	 * Returns whether the settings were declared rather than insisted on.
	 * @return true after {@link #asDeclared()}
	 */
	boolean isDeclared() {
		return has(DECLARED);
	}

	/**
	 * Returns whether the lock is given back when some work has ended.
	 * @return true after {@link #asWork()}
	 */
	public boolean isWork() {
		return has(WORK);
	}

	/**
	 * Returns whether the library or an adapter decides when the lock is released.
	 * @return true after {@link #asManaged()} or {@link #asDeclared()}
	 */
	boolean isManaged() {
		return has(MANAGED);
	}

	/**
	 * Returns whether this request is exempt from scoping by tenant.
	 * @return true after {@link #asGlobal()}
	 */
	public boolean isGlobal() {
		return has(GLOBAL);
	}

	/**
	 * Returns whether the lock is tried before the other locks of a call.
	 * @return true after {@link #asDuplicateCheck()}
	 */
	public boolean isDuplicateCheck() {
		return has(DUPLICATE_CHECK);
	}

	/**
	 * Requests are equal if they ask for the same, in the same way, on behalf of the same
	 * owner.
	 */
	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof LockRequest request && this.key.equals(request.key)
				&& this.settings.equals(request.settings) && this.mode == request.mode && this.owner == request.owner
				&& isGlobal() == request.isGlobal();
	}

	@Override
	public int hashCode() {
		return Objects.hash(this.key, this.settings, this.mode);
	}

	@Override
	public String toString() {
		return "LockRequest[" + this.key.toDisplayString() + (isGlobal() ? ", global, " : ", ") + this.mode + ", "
				+ this.settings + ((this.owner != null) ? ", " + this.owner : "") + "]";
	}

}
