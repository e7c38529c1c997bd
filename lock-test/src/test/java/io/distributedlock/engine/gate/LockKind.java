package io.distributedlock.engine.gate;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;

/**
 * The kinds of lock for which the engine sends different commands.
 */
enum LockKind {

	EXCLUSIVE, READ, FAIR, PERMIT;

	LockRequest of(LockRequest request) {
		return switch (this) {
			case EXCLUSIVE -> request;
			case READ -> request.withMode(LockMode.READ);
			case FAIR -> request.withFair(true);
			case PERMIT -> request.withPermits(2);
		};
	}

}
