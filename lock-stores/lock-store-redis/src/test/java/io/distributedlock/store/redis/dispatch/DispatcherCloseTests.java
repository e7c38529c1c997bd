package io.distributedlock.store.redis.dispatch;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.TestPrimaries;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.RedisDialect;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import org.springframework.beans.DirectFieldAccessor;

import static org.assertj.core.api.Assertions.assertThat;

class DispatcherCloseTests {

	/**
	 * Lettuce throws if a node is pinged through a closed Cluster connection.
	 */
	@Test
	void heartbeatThatFailsDuringTheShutdownLogsNoWarning() throws Exception {
		CompletableFuture<Thread> pinging = new CompletableFuture<>();
		CompletableFuture<Void> closed = new CompletableFuture<>();
		RedisTransport transport = (RedisTransport) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { RedisTransport.class }, (proxy, method, arguments) -> {
					if (method.getName().equals("address")) {
						return "nowhere";
					}
					pinging.complete(Thread.currentThread());
					closed.get(30, TimeUnit.SECONDS);
					throw new IllegalStateException("The connection is closed");
				});
		Heartbeat heartbeat = new Heartbeat(transport, Duration.ofSeconds(1));
		new DirectFieldAccessor(heartbeat).setPropertyValue("next", System.nanoTime());
		Logger logger = (Logger) LoggerFactory.getLogger(Dispatcher.class);
		ListAppender<ILoggingEvent> log = new ListAppender<>();
		log.start();
		logger.addAppender(log);
		try {
			Thread watcher;
			try (Dispatcher dispatcher = new Dispatcher(transport,
					TestPrimaries.unverified(transport, RedisDialect.common(new KeyLayout("lock:", false))),
					heartbeat)) {
				dispatcher.start();
				watcher = pinging.get(30, TimeUnit.SECONDS);
			}
			closed.complete(null);
			watcher.join(30_000);
			assertThat(watcher.isAlive()).isFalse();
			assertThat(log.list).noneMatch((event) -> event.getLevel().isGreaterOrEqual(Level.WARN));
		}
		finally {
			logger.detachAppender(log);
		}
	}

}
