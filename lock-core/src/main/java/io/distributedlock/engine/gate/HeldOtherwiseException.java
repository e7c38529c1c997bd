package io.distributedlock.engine.gate;

import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;

/**
 * An owner asks for a lock that it keeps from being free itself, since it has it in
 * another way: it reads and wants to write, or has one of the permits.
 */
public final class HeldOtherwiseException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	HeldOtherwiseException(LockKey key, LockOwner owner, String problem) {
		super("Lock '" + key.toDisplayString() + "': " + owner + problem);
	}

}
