package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Identifies the primary of a bucket. If it is a new one, its pause begins.
 */
final class VisitOperation extends StoreOperation<ServerReport> {

	VisitOperation(StoreContext context, int bucket, long deadline) {
		super(context, LockScript.RECOVER, "", bucket, deadline);
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		context().addRecoveryHeader(bucket(), keys, arguments);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(new byte[0]);
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		complete(ServerReport.of(answer.report()));
	}

}
