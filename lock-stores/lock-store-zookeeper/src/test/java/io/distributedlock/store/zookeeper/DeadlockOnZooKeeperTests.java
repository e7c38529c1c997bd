package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.test.DeadlockContractTests;
import io.distributedlock.testsupport.TcpProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Deadlocks over JVMs that tell each other of their waits through ZooKeeper.
 */
@Tag("all")
class DeadlockOnZooKeeperTests extends DeadlockContractTests {

	@RegisterExtension
	static final StandaloneServer server = new StandaloneServer();

	@Override
	protected LockStore createStore(String instance) {
		return store(instance);
	}

	private static ZooKeeperLockStore store(String instance) {
		return ZooKeeperLockStore.builder(server.connectString())
			.instanceId(instance)
			.tickTime(Duration.ofSeconds(1))
			.ttl(Duration.ofSeconds(10))
			.build();
	}

	@Test
	void aJvmMakesAMailboxOnlyWhenItExpectsMessagesAndAMessageThatNobodyReadsIsDeleted() throws Exception {
		try (ZooKeeperLockStore sender = store("sender")) {
			Session session = sender.session(Duration.ofSeconds(10));
			assertThat(session).isNotNull();
			String mailbox = "/distributed-lock/jvm/receiver!";
			try (ZooKeeperLockStore receiver = store("receiver")) {
				receiver.receiveMessages((message) -> {
				});
				sender.send("receiver", "1p;lost");
				assertThat(session.zk().exists(mailbox, false)).isNull();
				receiver.expectMessages();
				await().until(() -> session.zk().exists(mailbox + "/here", false) != null);
			}
			await().until(() -> changes(session, mailbox) >= 2);
			sender.send("receiver", "1p;to nobody");
			await().until(() -> changes(session, mailbox) >= 4);
			assertThat(changes(session, mailbox)).isEqualTo(4);
		}
	}

	@Test
	void messagesComeAgainAfterZooKeeperWasAway() {
		Queue<String> came = new ConcurrentLinkedQueue<>();
		try (ZooKeeperLockStore sender = store("before"); ZooKeeperLockStore receiver = store("after")) {
			receiver.receiveMessages(came::add);
			await().until(() -> {
				receiver.expectMessages();
				sender.send("after", "1p;before");
				return came.contains("1p;before");
			});
			server.process().kill();
			sender.send("after", "1p;meanwhile");
			server.process().restart();
			await().atMost(Duration.ofSeconds(60)).until(() -> {
				receiver.expectMessages();
				sender.send("after", "1p;again");
				return came.contains("1p;again");
			});
		}
	}

	@Test
	@Tag("timing")
	void aMessageThatNobodyReadsIsDeletedAlsoIfItsSenderWasCutOffMeanwhile() throws Exception {
		String mailbox = "/distributed-lock/jvm/dead!";
		try (TcpProxy wire = new TcpProxy(server.process().port());
				ZooKeeperLockStore other = store("other");
				ZooKeeperLockStore sender = ZooKeeperLockStore.builder(wire.address())
					.instanceId("cut-off")
					.tickTime(Duration.ofSeconds(1))
					.ttl(Duration.ofSeconds(20))
					.build()) {
			Session session = other.session(Duration.ofSeconds(10));
			session.zk()
				.create(mailbox, Session.NOTHING, session.zk().getACL("/distributed-lock/jvm", null),
						CreateMode.PERSISTENT);
			await().until(() -> {
				sender.send("dead", "1p;to nobody");
				return session.zk().getChildren(mailbox, false).size() > 0;
			});
			wire.disconnect();
			// Past the moment at which it would have been deleted.
			Thread.sleep(3000);
			wire.restore();
			await().atMost(Duration.ofSeconds(15)).until(() -> session.zk().getChildren(mailbox, false).isEmpty());
			session.zk().delete(mailbox, -1);
		}
	}

	/**
	 * Counts the children that came and went, once all are gone. Servers remove a mailbox
	 * that is empty, now and then.
	 */
	private static int changes(Session session, String mailbox) throws Exception {
		Stat stat = session.zk().exists(mailbox, false);
		if (stat == null) {
			return 4;
		}
		return (stat.getNumChildren() == 0) ? stat.getCversion() : 0;
	}

}
