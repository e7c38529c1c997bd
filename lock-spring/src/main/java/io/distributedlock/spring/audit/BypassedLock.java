package io.distributedlock.spring.audit;

import java.util.List;
import java.util.stream.Collectors;

import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;

/**
 * A lock that a call through {@code this} does not acquire.
 *
 * @param needed the lock of the called method
 * @param onMethod whether its annotation is on a method rather than on a type
 * @param call the call
 * @param held the locks of the entry method that leads to the call
 */
record BypassedLock(SymbolicLock needed, boolean onMethod, Call call, List<SymbolicLock> held) {

	String name() {
		return this.needed.operation().name();
	}

	boolean isHarmless() {
		return this.held.stream().anyMatch((lock) -> lock.covers(this.needed) && lock.lastsAsLongAs(this.needed));
	}

	/**
	 * Describes the call.
	 * @param entry the entry method
	 * @param definite whether the code shows that the call is a mistake
	 * @param proxyAvailable whether the bean can obtain its proxy whenever the call runs
	 */
	Finding toFinding(String entry, boolean definite, boolean proxyAvailable) {
		String location = this.needed.operation().location() + " called from " + entry;
		String subject = "the call through 'this'" + ((this.call.line() > 0) ? " in line " + this.call.line() : "");
		String name = Printable.of(name());
		if (this.held.stream().anyMatch((lock) -> lock.covers(this.needed))) {
			return Finding.warning(location,
					subject + " bypasses the proxy, so the keepFor or minHold of the lock '" + name
							+ "' has no effect. The caller frees the key earlier.",
					"Set the same attributes on the annotation of the calling method, or inject the bean into itself"
							+ " with @Lazy and call the method on that reference.");
		}
		String useProxy = proxyAvailable
				? "Inject the bean into itself with @Lazy and call the method on that reference, move"
				: "A bean cannot obtain its own proxy while it is created or destroyed. Move";
		boolean sameName = this.held.stream().anyMatch((lock) -> lock.operation().name().equals(name()));
		return new Finding(location, subject + " bypasses the proxy and does not acquire the lock '" + name + "'."
				+ (sameName ? " The caller holds a lock of that name, but its key, mode or condition may differ." : ""),
				useProxy + " the method to"
						+ " another bean, or acquire the lock around the call with LockTemplate.execute and the same"
						+ " settings. If the lock is always held already, write " + assertion(sameName)
						+ " before the call. If the call needs no lock, as in a fallback, move the body of the"
						+ " locked method to a private method, and call that.",
				definite ? Finding.Kind.ANNOTATION : Finding.Kind.WARNING, null);
	}

	// The name alone would also match the key of a caller with that name.
	private String assertion(boolean withKey) {
		String name = "\"" + Printable.of(name()) + "\"";
		LockOperation called = this.needed.operation();
		if (!withKey) {
			return "LockContext.assertHeld(" + name + ")";
		}
		if (!called.lockAll().isEmpty()) {
			return "for (var key : <"
					+ called.lockAll().stream().map(Object::toString).collect(Collectors.joining(", "))
					+ " of the call>) { LockContext.assertHeld(LockKey.of(" + name + ", key)); }";
		}
		return called.key()
			.stream()
			.map((part) -> ", <" + part + " of the call>")
			.collect(Collectors.joining("", "LockContext.assertHeld(LockKey.of(" + name, "))"));
	}

}
