package io.distributedlock.boot.autoconfigure.audit;

import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that each warning about an annotation lets the application start, unless
 * {@code audit.fail-on-warning} is set. {@link CallbackWarningTests} covers data loaders.
 */
@ExtendWith(OutputCaptureExtension.class)
class AuditWarningTests {

	private static final String BYPASSED = "does not acquire the lock";

	@ParameterizedTest
	@MethodSource
	void warningFailsStartupOnlyWithTheProperty(Class<?> bean, String problem, CapturedOutput output) {
		ApplicationContextRunner application = AuditedApplications.runner().withUserConfiguration(bean);
		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(AuditedApplications.warnings(output)).singleElement()
			.asString()
			.contains("WARN", bean.getSimpleName());
		assertThat(output).contains(problem);
		application.withPropertyValues(AuditedApplications.STRICT)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(problem, "fail-on-warning=false"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "distributed-lock.locks.stock.ttl=2s", "distributed-lock.ttl=2s" })
	void shortTtlOfAPropertyIsOnlyLogged(String property, CapturedOutput output) {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT, property)
			.withBean(Shop.class)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).containsOnlyOnce("three command timeouts");
	}

	static Stream<Arguments> warningFailsStartupOnlyWithTheProperty() {
		return Stream.concat(
				Stream
					.of(PublicStep.class, ComputedRequest.class, TemplateInAHelper.class, EitherInstance.class,
							Fallback.class, FalseCondition.class, WholeClass.class, LibraryClass.class)
					.map((bean) -> Arguments.of(bean, BYPASSED)),
				Stream.of(Arguments.of(NotKept.class, "The caller frees the key earlier"),
						Arguments.of(Registered.class, "passes 'this'"),
						Arguments.of(ReadOnly.class, "inherits @Transactional(readOnly = true)"),
						Arguments.of(TwoWaitTimes.class, "shortest wait time"),
						Arguments.of(Limited.class, "@ConcurrencyLimit has no effect"),
						Arguments.of(ShortTtl.class, "three command timeouts")));
	}

	static class Shop {

		@DistributedLock(name = "stock", key = "#sku")
		public String sell(String sku) {
			return sku;
		}

	}

	static class PublicStep extends Shop {

		@DistributedLock(name = "stock", key = "#sku")
		public void order(String sku) {
			step(sku);
		}

		public void step(String sku) {
			sell(sku);
		}

	}

	static class ComputedRequest extends Shop {

		public void order(LockTemplate locks, LockRequest request, String sku) {
			locks.executeWithoutResult(request, (lease) -> sell(sku));
		}

	}

	static class TemplateInAHelper extends Shop {

		public String order(LockTemplate locks, String sku) {
			return locked(locks, sku, () -> sell(sku));
		}

		private String locked(LockTemplate locks, String sku, Supplier<String> body) {
			return locks.execute(LockRequest.of("stock", sku), (lease) -> body.get());
		}

	}

	static class EitherInstance extends Shop {

		public void order(Shop proxy, String sku) {
			((proxy != null) ? proxy : this).sell(sku);
		}

	}

	static class Fallback {

		@DistributedLock(name = "quote", fallback = "loadAnyway")
		public void load() {
		}

		public void loadAnyway() {
			load();
		}

	}

	static class FalseCondition {

		@DistributedLock(name = "import", condition = "!#dryRun")
		public void run(boolean dryRun) {
		}

		public void preview() {
			run(true);
		}

	}

	@DistributedLock
	static class WholeClass {

		public int next() {
			return current() + 1;
		}

		public int current() {
			return 1;
		}

	}

	@SuppressWarnings("serial")
	static class LibraryClass extends CustomizableThreadFactory {

		@Override
		@DistributedLock(name = "threads")
		public Thread createThread(Runnable task) {
			return super.createThread(task);
		}

	}

	static class NotKept {

		@DistributedLock(name = "payment", key = "#id", keepFor = "10m")
		public void pay(long id) {
		}

		@DistributedLock(name = "payment", key = "#id")
		public void retry(long id) {
			pay(id);
		}

	}

	static class Registered implements Runnable {

		public void start(Executor executor) {
			executor.execute(this);
		}

		@Override
		@DistributedLock(name = "task")
		public void run() {
		}

	}

	@Transactional(readOnly = true)
	static class ReadOnly {

		@DistributedLock(name = "seat")
		public void sell() {
		}

	}

	static class TwoWaitTimes {

		@DistributedLock(name = "company", waitTime = "20s")
		@DistributedLock(name = "account")
		public void book() {
		}

	}

	@EnableResilientMethods
	static class Limited {

		@ConcurrencyLimit(1)
		@DistributedLock(name = "report")
		public Mono<String> create() {
			return Mono.empty();
		}

	}

	static class ShortTtl {

		@DistributedLock(name = "stock", ttl = "2s")
		public void sell() {
		}

	}

}
