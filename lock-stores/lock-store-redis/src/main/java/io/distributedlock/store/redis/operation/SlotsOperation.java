package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * A {@link VisitOperation visit} in which a Cluster node also lists its slots. Only a
 * waiting commit sends it, because that list is expensive in a large Cluster. The result
 * is the time of the request.
 */
final class SlotsOperation extends StoreOperation<Long> {

	SlotsOperation(StoreContext context, int bucket, long deadline) {
		super(context, LockScript.RECOVER, "", bucket, deadline);
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		context().addRecoveryHeader(bucket(), keys, arguments);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(Ascii.bytes("S"));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		context().primaries().reportedSlots(ServerReport.of(answer.report()).id(), answer.rest(), sentAt);
		complete(sentAt);
	}

}
