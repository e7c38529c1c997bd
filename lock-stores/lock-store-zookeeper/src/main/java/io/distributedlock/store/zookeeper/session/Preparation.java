package io.distributedlock.store.zookeeper.session;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Perms;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a new session: makes the nodes that all need, and its own two.
 */
public final class Preparation {

	private final SessionContext context;

	private final Session opened;

	private final Consumer<Session> prepared;

	private final Consumer<Code> failed;

	Preparation(SessionContext context, Session opened, Consumer<Session> prepared, Consumer<Code> failed) {
		this.context = context;
		this.opened = opened;
		this.prepared = prepared;
		this.failed = failed;
	}

	/** Returns a permanent node whose readable ACL lets every client change it. */
	public static @Nullable String findOpenNode(Session session, StoreSettings settings) {
		List<String> paths = settings.layout().permanentNodes();
		CompletableFuture<@Nullable String> open = new CompletableFuture<>();
		// A session receives its replies in the order of its requests.
		paths.forEach((node) -> session.zk().getACL(node, null, (code, path, last, acl, stat) -> {
			if (acl != null && acl.stream()
				.anyMatch((entry) -> entry.getId().getScheme().equals("world")
						&& (entry.getPerms() & ~Perms.READ) != 0)) {
				open.complete(path);
			}
			else if (path.equals(last)) {
				open.complete(null);
			}
		}, paths.get(paths.size() - 1)));
		return open.completeOnTimeout(null, settings.connectionTimeout().toNanos(), TimeUnit.NANOSECONDS).join();
	}

	void run() {
		createParents(0);
	}

	private void createParents(int index) {
		List<String> parents = this.context.layout().parents();
		if (index == parents.size()) {
			createOwn();
			return;
		}
		this.opened.zk()
			.create(parents.get(index), Session.NOTHING, this.context.acl(), CreateMode.PERSISTENT,
					(int rc, String path, Object context, String created) -> {
						Code code = Code.get(rc);
						// Without the permission to create it, it may be there all the
						// same.
						if (code == Code.OK || code == Code.NODEEXISTS || code == Code.NOAUTH) {
							createParents(index + 1);
						}
						else {
							this.failed.accept((code != null) ? code : Code.SYSTEMERROR);
						}
					}, null);
	}

	private void createOwn() {
		List<Op> operations = List.of(
				Op.create(this.context.layout().inbox(this.opened.name()), Session.NOTHING, this.context.acl(),
						CreateMode.EPHEMERAL),
				Op.create(this.context.layout().proof(this.opened.name()), Session.NOTHING, this.context.acl(),
						CreateMode.EPHEMERAL));
		this.opened.send(operations, (outcome) -> {
			if (outcome.succeeded()) {
				this.prepared.accept(this.opened);
			}
			else {
				this.failed.accept(outcome.code());
			}
		});
	}

}
