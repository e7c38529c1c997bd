package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.records.LockView;

/**
 * Renews grants. A grant is renewed when two answers have come: that its lease lives for
 * the whole ttl from now, and that its record is still there. The first is one keep-alive
 * for all grants of a ttl, the second a read for up to {@value #READS} of them. Neither
 * writes to etcd's log. Only a grant whose ttl grows is written again, on another lease.
 */
public final class RenewBatch {

	private static final int READS = 100;

	private final Context context;

	private final List<CompletableFuture<RenewReply>> replies = new ArrayList<>();

	public RenewBatch(Context context) {
		this.context = context;
	}

	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		long now = System.nanoTime();
		Map<Duration, List<Item>> byTtl = new HashMap<>();
		for (RenewCommand command : commands) {
			CompletableFuture<RenewReply> reply = new CompletableFuture<>();
			this.replies.add(reply);
			TrackedAttempt tracked = this.context.attempts().find(command.attempt());
			Session session = (tracked != null) ? tracked.session() : null;
			if (tracked == null || session == null || !tracked.isHeld(now)) {
				reply.complete(RenewReply.NOT_OWNER);
			}
			else if (session.seconds() != Sessions.seconds(tracked.leaseTime(command.ttl())) || session.isLost()) {
				move(this.context, command, reply);
			}
			else {
				byTtl.computeIfAbsent(tracked.leaseTime(command.ttl()), (ttl) -> new ArrayList<>())
					.add(new Item(command, tracked, reply));
			}
		}
		byTtl.forEach((ttl, items) -> {
			for (int from = 0; from < items.size(); from += READS) {
				List<Item> part = items.subList(from, Math.min(from + READS, items.size()));
				new Part(this.context, ttl, part).start();
			}
		});
		return CompletableFuture.allOf(this.replies.toArray(CompletableFuture<?>[]::new))
			.thenApply((done) -> this.replies.stream().map(CompletableFuture::join).toList());
	}

	private static void move(Context context, RenewCommand command, CompletableFuture<RenewReply> reply) {
		new ExtendOperation(context, command.key(), command).start().whenComplete((extended, failure) -> {
			if (failure != null) {
				reply.complete(new RenewReply.Failed(context.errors().translate(failure)));
			}
			else {
				reply.complete((extended instanceof ExtendReply.Extended) ? RenewReply.RENEWED : RenewReply.NOT_OWNER);
			}
		});
	}

	record Item(RenewCommand command, TrackedAttempt tracked, CompletableFuture<RenewReply> reply) {

	}

	/**
	 * Renewals that share one read.
	 */
	abstract static class RenewOperation extends Operation<Boolean> {

		final List<Item> items;

		final Duration leaseTime;

		RenewOperation(Context context, Duration leaseTime, List<Item> items) {
			super(context, items.get(0).command.key(),
					items.stream().map((item) -> item.command.timeout()).max(Duration::compareTo).orElseThrow());
			this.items = items;
			this.leaseTime = leaseTime;
		}

		@Override
		protected void beforeFailure(boolean sent) {
			// The replies follow when the operation itself has failed.
			whenComplete((done, failure) -> failItems(failure));
		}

		private void failItems(@Nullable Throwable failure) {
			if (failure != null) {
				RenewReply failed = new RenewReply.Failed(this.context.errors().translate(failure));
				this.items.forEach((item) -> item.reply.complete(failed));
			}
		}

	}

	private static final class Part extends RenewOperation {

		Part(Context context, Duration leaseTime, List<Item> items) {
			super(context, leaseTime, items);
		}

		@Override
		void step() {
			withSession(this.leaseTime, (session) -> {
				long sentAt = System.nanoTime();
				read((answer) -> {
					for (int i = 0; i < this.items.size(); i++) {
						renewed(this.items.get(i), answer.getGetResponses().get(i), session, sentAt);
					}
					complete(true);
				}, this.items.stream()
					.map((item) -> Op.get(this.context.layout().record(item.command.key().id()), GetOption.DEFAULT))
					.toArray(Op[]::new));
			});
		}

		private void renewed(Item item, GetResponse read, Session session, long sentAt) {
			long end = sentAt + item.command.ttl().toNanos();
			try {
				LockView view = LockView.of(read, null);
				if (!view.isHeldBy(item.command.attempt())) {
					item.tracked.finish();
					item.reply.complete(RenewReply.NOT_OWNER);
				}
				else if (view.lease() != session.lease()) {
					// A write without a reply may have moved the lock.
					move(this.context, item.command, item.reply);
				}
				else {
					item.reply.complete(
							item.tracked.renewed(view.revision(), end) ? RenewReply.RENEWED : RenewReply.NOT_OWNER);
				}
			}
			catch (StoreException ex) {
				item.reply.complete(new RenewReply.Failed(ex));
			}
		}

	}

}
