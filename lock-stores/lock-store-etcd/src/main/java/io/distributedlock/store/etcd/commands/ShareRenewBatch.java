package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;

import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.commands.RenewBatch.Item;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.ShareRecord;

/**
 * Renews shares, like {@link RenewBatch}: by a keep-alive for all of a ttl, and a read of
 * up to {@value #READS} of them with their records. A share whose ttl grows, or whose
 * record is on the lease of another JVM, is renewed by a {@link Script} that writes the
 * record again; see {@link DraftWriter}.
 */
public final class ShareRenewBatch {

	/** Each is two operations. */
	private static final int READS = 50;

	private final Context context;

	public ShareRenewBatch(Context context) {
		this.context = context;
	}

	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		long now = System.nanoTime();
		List<CompletableFuture<RenewReply>> replies = new ArrayList<>();
		Map<Duration, List<Item>> byTtl = new HashMap<>();
		for (RenewCommand command : commands) {
			CompletableFuture<RenewReply> reply = new CompletableFuture<>();
			replies.add(reply);
			TrackedAttempt tracked = this.context.attempts().find(command.attempt());
			if (tracked == null || !tracked.isHeld(now)) {
				reply.complete(RenewReply.NOT_OWNER);
			}
			else {
				byTtl.computeIfAbsent(tracked.leaseTime(command.ttl()), (ttl) -> new ArrayList<>())
					.add(new Item(command, tracked, reply));
			}
		}
		byTtl.forEach((ttl, items) -> {
			for (int from = 0; from < items.size(); from += READS) {
				new Part(this.context, ttl, items.subList(from, Math.min(from + READS, items.size()))).start();
			}
		});
		return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
			.thenApply((done) -> replies.stream().map(CompletableFuture::join).toList());
	}

	private static final class Part extends RenewBatch.RenewOperation {

		Part(Context context, Duration leaseTime, List<Item> items) {
			super(context, leaseTime, items);
		}

		@Override
		void step() {
			KeyLayout layout = this.context.layout();
			withSession(this.leaseTime, (session) -> {
				long sentAt = System.nanoTime();
				read((answer) -> {
					List<GetResponse> found = answer.getGetResponses();
					for (int i = 0; i < this.items.size(); i++) {
						renewed(this.items.get(i), found.get(2 * i).getKvs(), found.get(2 * i + 1).getKvs(), session,
								sentAt);
					}
					complete(true);
				}, this.items.stream()
					.map((item) -> item.command())
					.flatMap((command) -> Stream.of(layout.record(command.key().id()),
							layout.share(command.key().id(), command.attempt())))
					.map((key) -> Op.get(key, GetOption.DEFAULT))
					.toArray(Op[]::new));
			});
		}

		private void renewed(Item item, List<KeyValue> record, List<KeyValue> share, Session session, long sentAt) {
			long end = sentAt + item.command().ttl().toNanos();
			boolean simple = !record.isEmpty() && !share.isEmpty() && record.get(0).getLease() == session.lease()
					&& share.get(0).getLease() == session.lease() && item.tracked().session() == session
					&& share.get(0).getModRevision() >= record.get(0).getCreateRevision() && isShared(record.get(0))
					&& isHeld(share.get(0));
			if (simple) {
				item.reply()
					.complete(item.tracked().renewed(record.get(0).getModRevision(), end) ? RenewReply.RENEWED
							: RenewReply.NOT_OWNER);
				return;
			}
			ShareScripts.renew(this.context, item.command()).start().whenComplete((reply, failure) -> {
				if (failure != null) {
					item.reply().complete(new RenewReply.Failed(this.context.errors().translate(failure)));
				}
				else {
					if (reply instanceof RenewReply.NotOwner) {
						item.tracked().finish();
					}
					item.reply().complete(reply);
				}
			});
		}

		private static boolean isShared(KeyValue record) {
			return LockRecord.decode(record).state() == LockRecord.State.SHARED;
		}

		private static boolean isHeld(KeyValue share) {
			return ShareRecord.decode(share).isHeld();
		}

	}

}
