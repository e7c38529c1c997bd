package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * An operation on the shares of a lock. All but renewals tell their script the same
 * before anything else.
 *
 * @param <R> type of the result
 */
abstract class ShareOperation<R> extends StoreOperation<R> {

	ShareOperation(StoreContext context, LockScript script, String id, long deadline) {
		super(context, script, id, deadline);
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		context().addShareKeys(bucket(), id(), keys);
		context().addQueueing(bucket(), arguments);
	}

}
