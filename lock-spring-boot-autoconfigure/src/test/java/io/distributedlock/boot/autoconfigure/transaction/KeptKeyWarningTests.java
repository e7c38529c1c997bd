package io.distributedlock.boot.autoconfigure.transaction;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Tests the warning about a failed call that keeps its key.
 */
@ExtendWith(OutputCaptureExtension.class)
class KeptKeyWarningTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final ApplicationContextRunner base = AuditedApplications.runner()
		.withConfiguration(AutoConfigurations.of(DistributedLockTransactionAutoConfiguration.class,
				ReactiveLockAutoConfiguration.class))
		.withBean(Imports.class);

	private final ApplicationContextRunner runner = this.base
		.withUserConfiguration(AsynchronousTransactionRuleTests.Transactions.class)
		.withBean(JdbcTransactionManager.class,
				() -> new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	@Test
	void blockingMethodWarnsOnlyAboutTheKeptKey(CapturedOutput output) {
		this.runner.run((context) -> {
			Imports imports = context.getBean(Imports.class);
			assertThatException().isThrownBy(() -> imports.blocking("rolled-back", new IllegalStateException()));
			assertThatException().isThrownBy(() -> imports.blocking("committed", new IOException()));
			assertThat(warnings(output)).singleElement().asString().contains("import:committed", "rollbackFor");
		});
	}

	@Test
	void joinedCallWarnsWhenItsCallerCommits(CapturedOutput output) {
		this.runner.run((context) -> {
			Imports imports = context.getBean(Imports.class);
			for (String outcome : List.of("rolled-back", "committed")) {
				transactions(context).executeWithoutResult((status) -> {
					assertThatException().isThrownBy(() -> imports.blocking(outcome, new IOException()));
					assertThat(warnings(output)).isEmpty();
					if (outcome.equals("rolled-back")) {
						status.setRollbackOnly();
					}
				});
			}
			assertThat(warnings(output)).singleElement().asString().contains("import:committed");
		});
	}

	@Test
	void templateWarnsOnceAndOnlyAfterAFailure(CapturedOutput output) {
		this.runner.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			TransactionTemplate separate = transactions(context);
			separate.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
			locks.execute(LockRequest.of("import", "succeeded").withKeepFor(Duration.ofSeconds(30)),
					(lease) -> separate.execute((status) -> true));
			transactions(context).executeWithoutResult((outer) -> assertThatException().isThrownBy(() -> locks
				.execute(LockRequest.of("import", "failed").withKeepFor(Duration.ofSeconds(30)), (lease) -> {
					separate.execute((status) -> true);
					throw new IllegalStateException();
				})));
			assertThat(warnings(output)).singleElement().asString().contains("import:failed");
		});
	}

	@Test
	void futureWarnsOnlyAboutTheKeptKey(CapturedOutput output) {
		this.runner.run((context) -> {
			Imports imports = context.getBean(Imports.class);
			assertThat(imports.future("succeeded", () -> true)).succeedsWithin(TIMEOUT);
			assertThat(imports.future("failed", () -> {
				throw new IOException();
			})).failsWithin(TIMEOUT);
			assertThat(warnings(output)).singleElement().asString().contains("import:failed");
		});
	}

	@Test
	void monoWarnsOnlyAboutTheKeptKey(CapturedOutput output) {
		this.base.withUserConfiguration(ReactiveTransactionTests.SynchronizingTransactions.class).run((context) -> {
			Imports imports = context.getBean(Imports.class);
			imports.mono("succeeded", Mono.empty()).block(TIMEOUT);
			assertThatException()
				.isThrownBy(() -> imports.mono("rolled-back", Mono.error(new IllegalStateException())).block(TIMEOUT));
			assertThatException()
				.isThrownBy(() -> imports.mono("committed", Mono.error(new IOException())).block(TIMEOUT));
			assertThat(warnings(output)).singleElement().asString().contains("import:committed");
		});
	}

	private static TransactionTemplate transactions(ApplicationContext context) {
		return new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.contains("The key is kept")).toList();
	}

	@Transactional
	@DistributedLock(name = "import", key = "#id", keepFor = "1m")
	@DistributedLock(name = "not-kept", key = "#id")
	static class Imports {

		public void blocking(String id, Exception failure) throws Exception {
			throw failure;
		}

		public CompletableFuture<Boolean> future(String id, Callable<Boolean> body) throws Exception {
			return CompletableFuture.completedFuture(body.call());
		}

		public Mono<Void> mono(String id, Mono<Void> result) {
			return result;
		}

	}

}
