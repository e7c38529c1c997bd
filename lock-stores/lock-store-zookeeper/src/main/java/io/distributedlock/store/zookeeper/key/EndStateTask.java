package io.distributedlock.store.zookeeper.key;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WindowStamp;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Ends a reservation or a cooling time that this JVM has made, when it is over. It is
 * tried until it succeeds, since others do it later.
 */
final class EndStateTask extends KeyTask<Boolean> {

	private static final long AGAIN_MILLIS = 500;

	private final SessionKeeper keeper;

	private final String stamp;

	EndStateTask(StoreContext context, LockKey key, SessionKeeper keeper, String stamp) {
		super(context, key, context.options().commandTimeout());
		this.keeper = keeper;
		this.stamp = stamp;
		reply().whenComplete((done, failure) -> {
			if (failure != null && !context.isClosed()) {
				context.timer()
					.schedule(() -> context.submit(new EndStateTask(context, key, keeper, stamp)), AGAIN_MILLIS,
							TimeUnit.MILLISECONDS);
			}
		});
	}

	@Override
	protected CompletableFuture<Boolean> work() {
		return connection(this.keeper).thenCompose(this::end);
	}

	private CompletableFuture<Boolean> end(Session session) {
		return session.load(id()).thenCompose((view) -> {
			this.context.buckets().seen(id(), view);
			WaitRecord waiting = view.waitingOrEmpty();
			Set<String> ended = Stream
				.concat(waiting.reservations().keySet().stream(), waiting.windows().keySet().stream())
				.filter((found) -> WindowStamp.id(found).equals(WindowStamp.id(this.stamp)))
				.collect(Collectors.toSet());
			if (view.fence() == null || ended.isEmpty()) {
				return done(true);
			}
			return new KeyTransaction(this.context, this.key, this.keeper, session, view)
				.write(this.context.living(id(), waiting.withoutStamps(ended)))
				.thenCompose((result) -> result.outcome().succeeded() ? done(true) : end(session));
		});
	}

}
