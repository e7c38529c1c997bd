package io.distributedlock.store.zookeeper.command;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.WaitRecord;

/**
 * Gives a grant back. If nobody is known to wait for the key, its node is deleted under
 * the version of the bucket at which it was granted: as long as that has not changed,
 * nobody waits, and nobody has taken the grant away by force. Else all there is about the
 * key is read first.
 */
public final class ReleaseTask extends KeyTask<ReleaseReply> {

	private static final ReleaseReply NOT_OWNER = new ReleaseReply.NotOwner();

	private final ReleaseCommand command;

	public ReleaseTask(StoreContext context, ReleaseCommand command) {
		super(context, command.key(), command.timeout());
		this.command = command;
	}

	@Override
	protected CompletableFuture<ReleaseReply> work() {
		return withGrant(this.command.attempt(), NOT_OWNER, (grant) -> {
			Fence fence = this.context.buckets().fence(id());
			boolean simple = grant.isShownBy(fence) && this.command.keepFor().isZero();
			return simple ? new Deleting(grant).submit(grant.session()) : look(grant);
		});
	}

	private CompletableFuture<ReleaseReply> look(Grant grant) {
		return grant.session().load(id()).thenCompose((view) -> decide(grant, view));
	}

	private CompletableFuture<ReleaseReply> decide(Grant grant, KeyView view) {
		this.context.buckets().seen(id(), view);
		if (view.fence() == null || view.held() == null || !view.held().attempt().equals(grant.attempt())) {
			this.context.grants().ended(grant);
			return done(NOT_OWNER);
		}
		WaitRecord waiting = view.waitingOrEmpty();
		KeyTransaction transaction = new KeyTransaction(this.context, this.key, grant.keeper(), grant.session(), view,
				List.of(), this.context.holders().delete(id(), grant.session(), view.held()));
		CompletableFuture<KeyTransaction.Result> changed = this.command.keepFor().isZero()
				? transaction.handOver(this.context.living(id(), waiting), null)
				: transaction.write(waiting.cooling(this.command.keepFor()));
		return changed.whenComplete((result, failure) -> grant.unsureIfFailed(failure)).thenCompose((result) -> {
			if (!result.outcome().succeeded()) {
				return look(grant);
			}
			this.context.grants().ended(grant);
			return done(new ReleaseReply.Released(result.isReserved()));
		});
	}

	/**
	 * Deletes the key's node, if nobody waits for it.
	 */
	private final class Deleting extends BatchedStep {

		private final Grant grant;

		Deleting(Grant grant) {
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
			return true;
		}

		@Override
		public List<Op> operations() {
			return List.of(
					Op.check(ReleaseTask.this.context.layout().waitBucket(Layout.bucket(id())), this.grant.fence()),
					Op.delete(ReleaseTask.this.context.layout().held(id()), -1));
		}

		@Override
		public boolean needsId() {
			return false;
		}

		@Override
		public void done(long zxid) {
			ReleaseTask.this.context.grants().ended(this.grant);
			this.result.complete(new ReleaseReply.Released(false));
		}

		@Override
		public void refused(int operation, Code code) {
			forward(look(this.grant));
		}

		@Override
		public void failed(Code code) {
			// Sent again, it could meet the next holder's node.
			this.grant.unsure();
			super.failed(code);
		}

	}

}
