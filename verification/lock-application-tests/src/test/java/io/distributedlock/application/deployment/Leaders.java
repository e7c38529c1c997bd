package io.distributedlock.application.deployment;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.LockTemplate;
import io.distributedlock.spring.leader.LeaderElection;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.config.SimpleJmsListenerEndpoint;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.MessageListenerContainer;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The usual forms of a leader. Each has a separate election.
 */
final class Leaders {

	private Leaders() {
	}

	private static void stop(MessageListenerContainer container) throws InterruptedException {
		CountDownLatch stopped = new CountDownLatch(1);
		container.stop(stopped::countDown);
		stopped.await();
	}

	static class PollingLoop {

		private volatile boolean polling;

		private volatile CompletableFuture<Void> loop = CompletableFuture.completedFuture(null);

		@Bean
		LeaderElection leaderLoop(LockTemplate locks, Worker worker) {
			return new LeaderElection(locks, "loop", (token) -> {
				this.polling = true;
				this.loop = Waits.inBackground(() -> {
					while (this.polling) {
						worker.run(Work.LEADER_LOOP);
					}
				});
			}, () -> {
				this.polling = false;
				this.loop.join();
			}).releaseAfterStopCallback();
		}

	}

	/** Spring starts this container on a restart, so its context must not restart. */
	static class RegisteredContainer {

		private final Worker worker;

		RegisteredContainer(Worker worker) {
			this.worker = worker;
		}

		@Bean
		static DefaultJmsListenerContainerFactory manualFactory(Worker worker) {
			DefaultJmsListenerContainerFactory factory = worker.infrastructure().newContainerFactory();
			factory.setAutoStartup(false);
			return factory;
		}

		@JmsListener(id = "leader", destination = Infrastructure.LEADER_QUEUE, containerFactory = "manualFactory")
		void consume() {
			this.worker.consumeAsLeader();
		}

		@Bean
		LeaderElection leaderContainer(LockTemplate locks, JmsListenerEndpointRegistry registry) {
			return new LeaderElection(locks, "container", (token) -> registry.getListenerContainer("leader").start(),
					() -> stop(registry.getListenerContainer("leader")));
		}

	}

	/** This container is neither a bean nor registered, so Spring never starts it. */
	static class UnregisteredContainer {

		private final AtomicReference<DefaultMessageListenerContainer> current = new AtomicReference<>();

		@Bean
		LeaderElection leaderContainer(LockTemplate locks, Worker worker) {
			SimpleJmsListenerEndpoint endpoint = new SimpleJmsListenerEndpoint();
			endpoint.setDestination(Infrastructure.LEADER_QUEUE);
			endpoint.setMessageListener((message) -> worker.consumeAsLeader());
			DefaultJmsListenerContainerFactory factory = worker.infrastructure().newContainerFactory();
			return new LeaderElection(locks, "container", (token) -> {
				DefaultMessageListenerContainer container = factory.createListenerContainer(endpoint);
				this.current.set(container);
				container.afterPropertiesSet();
				container.start();
			}, () -> {
				DefaultMessageListenerContainer container = this.current.getAndSet(null);
				if (container != null) {
					// shutdown() alone waits for a message for only two receive timeouts.
					stop(container);
					container.shutdown();
				}
			});
		}

	}

	static class ScheduledMethod {

		private final LeaderElection election;

		private final Worker worker;

		ScheduledMethod(@Qualifier("leaderSchedule") LeaderElection election, Worker worker) {
			this.election = election;
			this.worker = worker;
		}

		@Bean
		static LeaderElection leaderSchedule(LockTemplate locks) {
			return new LeaderElection(locks, "schedule", (token) -> {
			}, () -> {
			});
		}

		/** An empty stop callback cannot wait for a unit, so this method does. */
		synchronized void resign() {
			this.election.stop();
		}

		@Scheduled(fixedDelay = 10)
		synchronized void poll() {
			if (this.election.isLeader()) {
				this.worker.run(Work.LEADER_SCHEDULE);
			}
		}

	}

}
