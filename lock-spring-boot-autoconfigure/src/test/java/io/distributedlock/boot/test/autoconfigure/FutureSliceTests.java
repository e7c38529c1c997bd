package io.distributedlock.boot.test.autoconfigure;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockContext;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.core.task.TaskDecorator;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests slices with a locked method that returns a future.
 */
@Tag("gate")
class FutureSliceTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(Quotes.class);

	@Test
	void importedDecoratorReplacesTheSubstitute() {
		TaskDecorator decorator = (task) -> task;
		this.runner.withUserConfiguration(Slice.class)
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> decorator)
			.run((context) -> assertThat(context).getBean(TaskDecorator.class).isSameAs(decorator));
	}

	@Test
	void completeApplicationStillRequiresADecorator() {
		this.runner.withUserConfiguration(Slice.class)
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("application", new Application()))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("Declare a TaskDecorator"));
	}

	@Nested
	@SpringJUnitConfig(Quotes.class)
	@AutoConfigureDistributedLock
	class OneService {

		@Test
		void methodRunsUnderItsLock(@Autowired Quotes quotes) {
			assertThat(quotes.refresh().join()).isTrue();
		}

	}

	@Nested
	@WebMvcTest
	@ContextConfiguration(classes = { LockedSlices.class, LockedSlices.Shop.class, Quotes.class })
	@AutoConfigureDistributedLock
	class WebSlice {

		@Test
		void methodRunsUnderItsLock(@Autowired Quotes quotes) {
			assertThat(quotes.refresh().join()).isTrue();
		}

	}

	@AutoConfigureDistributedLock
	static class Slice {

	}

	// Registered as an instance, so that it imports no auto-configuration.
	@EnableAutoConfiguration
	static class Application {

	}

	static class Quotes {

		@DistributedLock(name = "quote")
		public CompletableFuture<Boolean> refresh() {
			return CompletableFuture.completedFuture(LockContext.current("quote").isPresent());
		}

	}

}
