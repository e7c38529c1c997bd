package io.distributedlock.boot.autoconfigure.engine;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.ReactiveLockTemplate;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The lifetime of the Reactor hook. The scenario runs in a separate class loader, because
 * other tests leave cached contexts open.
 */
@Tag("all")
class ReactorHookTests {

	@Test
	void lastContextRemovesTheHookAndTheNextOneInstallsItAgain() throws Exception {
		List<URL> urls = new ArrayList<>();
		for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
			urls.add(new File(entry).toURI().toURL());
		}
		ClassLoader original = Thread.currentThread().getContextClassLoader();
		try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new),
				ClassLoader.getPlatformClassLoader())) {
			Thread.currentThread().setContextClassLoader(loader);
			((Runnable) BeanUtils.instantiateClass(loader.loadClass(Scenario.class.getName()))).run();
		}
		finally {
			Thread.currentThread().setContextClassLoader(original);
		}
	}

	static class Scenario implements Runnable {

		private final ApplicationContextRunner application = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, ReactiveLockAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory", TestTimes.TIMEOUT_PROPERTY);

		@Override
		public void run() {
			try {
				openAndCloseTwoContexts();
				openAndCloseTwoContexts();
			}
			finally {
				Schedulers.shutdownNow();
			}
		}

		private void openAndCloseTwoContexts() {
			List<Integer> duringDestruction = new ArrayList<>();
			this.application.withBean(DisposableBean.class, () -> () -> duringDestruction.add(hooks())).run((last) -> {
				ReactiveLockTemplate locks = last.getBean(ReactiveLockTemplate.class);
				assertThat(hooks()).as("before the first call").isZero();
				this.application.run((other) -> lock(other.getBean(ReactiveLockTemplate.class)));
				assertThat(hooks()).as("while a context is open").isOne();
				last.close();
				assertThat(duringDestruction).containsExactly(1);
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> lock(locks));
				assertThat(hooks()).as("after the last context").isZero();
			});
		}

		private static void lock(ReactiveLockTemplate locks) {
			locks.execute(LockRequest.of("stock"), Mono::just).block(Duration.ofSeconds(30));
		}

		// Reactor has no API that lists its hooks.
		private static int hooks() {
			return ((Map<?, ?>) ReflectionTestUtils.getField(Schedulers.class, "onScheduleHooks")).size();
		}

	}

}
