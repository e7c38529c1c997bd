package io.distributedlock.spring.audit;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Expression;

/**
 * The locks that code acquires with a lock template, or requires with
 * {@code LockContext.assertHeld}.
 *
 * @param names the constants of that code, which include the names of its locks
 * @param computed whether it also uses a lock whose name is not among them
 */
record LocksInCode(Set<String> names, boolean computed) {

	static final LocksInCode NONE = new LocksInCode(Set.of(), false);

	private static final String CONTEXT = "io/distributedlock/LockContext";

	private static final Set<String> NAMING_TYPES = Set.of("io/distributedlock/LockRequest",
			"io/distributedlock/LockKey");

	static LocksInCode of(MethodInterpreter method) {
		List<Call> calls = method.calls();
		if (calls.stream().noneMatch(LocksInCode::usesLock)) {
			return NONE;
		}
		return new LocksInCode(Set.copyOf(method.strings()), calls.stream().noneMatch(LocksInCode::hasConstantName));
	}

	private static boolean usesLock(Call call) {
		return call.owner().endsWith("LockTemplate")
				|| (call.owner().equals(CONTEXT) && call.name().equals("assertHeld"));
	}

	private static boolean hasConstantName(Call call) {
		return (usesLock(call) || NAMING_TYPES.contains(call.owner())) && !call.slots().isEmpty()
				&& call.slots().get(0) instanceof Expression name && name.text().startsWith("'");
	}

	LocksInCode and(LocksInCode other) {
		Set<String> all = new HashSet<>(this.names);
		all.addAll(other.names);
		return new LocksInCode(all, this.computed || other.computed);
	}

	boolean mayInclude(String name) {
		return this.computed || this.names.contains(name);
	}

}
