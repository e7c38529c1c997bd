package io.distributedlock.store.zookeeper.command;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockKey;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;
import io.distributedlock.store.zookeeper.session.Sessions;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/**
 * Takes away what dead JVMs have left behind, also if nobody asks for its keys any more.
 */
public final class Leftovers {

	private static final int MOST_SWEPT = 1000;

	private final StoreContext context;

	private final Sessions sessions;

	private final RecordSweep records;

	private final AtomicInteger swept = new AtomicInteger(ThreadLocalRandom.current().nextInt(Layout.BUCKETS));

	public Leftovers(StoreContext context, Sessions sessions) {
		this.context = context;
		this.sessions = sessions;
		this.records = new RecordSweep(context);
	}

	/** Looks each minute from now on. */
	public void start() {
		this.context.timer().scheduleWithFixedDelay(this::sweep, 1, 1, TimeUnit.MINUTES);
	}

	/** Starts a round over the records, and checks the holders in the next bucket. */
	public void sweep() {
		SessionKeeper main = this.sessions.main();
		Session session = main.current();
		if (session != null && session.isConnected()) {
			this.records.start(session);
			sweepHolders(session, main);
		}
	}

	/**
	 * Looks at the holders of the next bucket, so that those of dead JVMs go also if
	 * nobody asks for their keys any more.
	 */
	private void sweepHolders(Session session, SessionKeeper keeper) {
		String bucket = this.context.layout().heldBucket(this.swept.getAndIncrement() & (Layout.BUCKETS - 1));
		session.zk().exists(bucket, false, (rc, path, ctx, stat) -> {
			// A list that is too long would end the connection.
			if (rc == Code.OK.intValue() && stat.getNumChildren() > 0 && stat.getNumChildren() <= MOST_SWEPT) {
				sweep(session, keeper, bucket);
			}
		}, null);
	}

	private void sweep(Session session, SessionKeeper keeper, String bucket) {
		session.zk().getChildren(bucket, false, (rc, path, ctx, nodes) -> {
			List<String> keyIds = (rc == Code.OK.intValue()) ? nodes.stream().map(Layout::keyId).toList() : List.of();
			session.readHeld(keyIds).thenAccept((found) -> {
				for (int i = 0; i < found.size(); i++) {
					HeldRecord held = found.get(i).record();
					LockKey key = key(keyIds.get(i));
					if (held != null && held.isLasting() && key != null) {
						// Whoever looks takes away what is over.
						this.context.submit(
								new InspectTask(this.context, key, this.context.options().commandTimeout(), keeper));
					}
				}
			});
		}, null);
	}

	/** Returns the key with an id, or null if the id is a digest. */
	private static @Nullable LockKey key(String keyId) {
		try {
			List<String> words = Arrays.stream(keyId.split(":", -1))
				.map((word) -> URLDecoder.decode(word, StandardCharsets.UTF_8))
				.toList();
			LockKey key = LockKey.of(words.get(0), words.subList(1, words.size()).toArray());
			return key.id().equals(keyId) ? key : null;
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

}
