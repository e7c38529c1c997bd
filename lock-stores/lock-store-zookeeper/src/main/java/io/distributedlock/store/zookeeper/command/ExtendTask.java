package io.distributedlock.store.zookeeper.command;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.WaitRecord;

/**
 * Gives a grant further tokens and its full ttl, unless another JVM waits. The id of the
 * transaction that writes its node is what the tokens come from.
 */
public final class ExtendTask extends KeyTask<ExtendReply> {

	private static final ExtendReply NOT_OWNER = new ExtendReply.NotOwner();

	private final ExtendCommand command;

	private final int tokens;

	public ExtendTask(StoreContext context, ExtendCommand command) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.tokens = Math.min(command.tokens(), HeldRecord.BLOCK);
	}

	@Override
	protected CompletableFuture<ExtendReply> work() {
		return withGrant(this.command.attempt(), NOT_OWNER, (grant) -> {
			if (!grant.isLasting() && grant.session().isTooShortFor(this.command.ttl())) {
				// The next grant is one for such a ttl.
				return done(new ExtendReply.Yield());
			}
			Fence fence = this.context.buckets().fence(id());
			return grant.isShownBy(fence) ? new Writing(grant).submit(grant.session()) : look(grant);
		});
	}

	private Op data(Grant grant) {
		HeldRecord record = new HeldRecord(grant.attempt(), this.context.options().instanceId(), grant.session().name(),
				this.command.ttl(), grant.first(), grant.size(), 0);
		return Op.setData(this.context.layout().held(id()),
				record.extended(grant.ttlToWrite(this.command.ttl()), this.tokens), -1);
	}

	private CompletableFuture<ExtendReply> look(Grant grant) {
		return grant.session().load(id()).thenCompose((view) -> decide(grant, view));
	}

	private CompletableFuture<ExtendReply> decide(Grant grant, KeyView view) {
		this.context.buckets().seen(id(), view);
		if (view.fence() == null || view.held() == null || !view.held().attempt().equals(grant.attempt())) {
			this.context.grants().ended(grant);
			return done(NOT_OWNER);
		}
		if (!view.held().session().equals(grant.session().name())) {
			// It was moved, and nobody was told; its next renewal finds it.
			return done(new ExtendReply.Yield());
		}
		grant.seen(view.fence().version(), view.waiting() == null);
		WaitRecord waiting = this.context.living(id(), view.waitingOrEmpty());
		if (!waiting.without(this.context.options().instanceId()).queue().isEmpty()) {
			return done(new ExtendReply.Yield());
		}
		long sent = System.nanoTime();
		List<Op> operations = new ArrayList<>();
		operations.add(this.context.buckets().fence(id(), view));
		if (view.waiting() != null) {
			operations.add(Op.check(this.context.layout().wait(id()), view.version()));
		}
		operations.add(data(grant));
		return grant.session()
			.commit(operations)
			.thenCompose((outcome) -> outcome.succeeded() ? done(extended(grant, sent, outcome.zxid())) : look(grant));
	}

	private ExtendReply extended(Grant grant, long sent, long zxid) {
		if (!grant.session().keeps(sent, this.command.ttl())) {
			throw this.context.failures().stalled();
		}
		grant.arm(sent, this.command.ttl());
		return new ExtendReply.Extended(HeldRecord.token(zxid), this.tokens);
	}

	/**
	 * Writes the key's node, if nobody waits for it.
	 */
	private final class Writing extends BatchedStep {

		private final Grant grant;

		private long sent;

		Writing(Grant grant) {
			this.grant = grant;
		}

		@Override
		public boolean begin() {
			if (!super.begin()) {
				return false;
			}
			if (this.grant.hasEnded()) {
				this.result.complete(NOT_OWNER);
				return false;
			}
			this.sent = System.nanoTime();
			return true;
		}

		@Override
		public List<Op> operations() {
			return List.of(
					Op.check(ExtendTask.this.context.layout().waitBucket(Layout.bucket(id())), this.grant.fence()),
					data(this.grant));
		}

		@Override
		public boolean needsId() {
			return true;
		}

		@Override
		public void done(long zxid) {
			try {
				this.result.complete(extended(this.grant, this.sent, zxid));
			}
			catch (RuntimeException ex) {
				this.result.completeExceptionally(ex);
			}
		}

		@Override
		public void refused(int operation, Code code) {
			forward(look(this.grant));
		}

	}

}
