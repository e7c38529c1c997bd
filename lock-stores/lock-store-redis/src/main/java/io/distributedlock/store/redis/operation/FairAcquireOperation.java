package io.distributedlock.store.redis.operation;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Asks for one lock for callers in strict order.
 */
public final class FairAcquireOperation extends StoreOperation<List<AcquireReply>> {

	private final List<AcquireCommand> commands;

	public FairAcquireOperation(StoreContext context, List<AcquireCommand> commands, long deadline) {
		super(context, LockScript.FAIR, commands.get(0).key(), deadline);
		this.commands = commands;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
		context().addKeys(id(), keys);
		context().addQueueing(bucket(), arguments);
		arguments.add(Ascii.bytes(String.valueOf(context().entryKind())));
		arguments.add(Ascii.bytes(context().clock(bucket()).at(deadline())));
		for (AcquireCommand command : this.commands) {
			arguments.add(Ascii.bytes(command.attempt().toString()));
			arguments.add(Ascii.bytes(command.ttl().toMillis()));
		}
	}

	@Override
	protected boolean mayGrant() {
		return true;
	}

	@Override
	protected boolean isGrant(Answer answer) {
		return answer.toString().contains("\ng");
	}

	@Override
	protected boolean createsHolder() {
		return true;
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		String text = answer.toString();
		if (Character.isDigit(text.charAt(0))) {
			String[] lines = text.split("\n");
			context().clock(bucket()).observe(Long.parseLong(lines[0]), sentAt, receivedAt);
			List<AcquireReply> replies = new ArrayList<>(this.commands.size());
			for (int i = 1; i < lines.length; i++) {
				AcquireReply reply = reply(lines[i]);
				if (reply instanceof AcquireReply.Granted granted) {
					AcquireCommand command = this.commands.get(i - 1);
					hold(HeldRecord.EXCLUSIVE, command.attempt(), granted.firstToken(), 1, sentAt, command.ttl());
				}
				replies.add(reply);
			}
			complete(replies);
		}
		else if (answer.kind() == 'L') {
			late(answer.number(0), receivedAt);
		}
		else {
			fail(context().failure(answer));
		}
	}

	private static AcquireReply reply(String line) {
		if (line.charAt(0) == 'g') {
			return new AcquireReply.Granted(Long.parseLong(line.substring(1)), 1);
		}
		String[] fields = line.substring(1).split(",", 3);
		long remaining = Long.parseLong(fields[1]);
		return new AcquireReply.Refused(fields[2].isEmpty() ? null : fields[2], AcquireOperation.freeIn(remaining),
				fields[0].equals("1"), fields[2].isEmpty() && remaining > 0);
	}

}
