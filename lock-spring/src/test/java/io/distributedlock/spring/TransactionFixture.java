package io.distributedlock.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.AcquisitionHook;
import io.distributedlock.hook.DeferrableLease.Deferral;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.spring.transaction.TransactionRule;
import io.distributedlock.test.InMemoryLockServer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.OrderComparator;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * A service with locks and JDBC transactions, without an application context or a
 * database. Each test has its own thread, so that a failure leaves no transaction behind.
 */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
abstract class TransactionFixture {

	static final ThrowingCallable NOTHING = () -> {
	};

	final List<String> events = new CopyOnWriteArrayList<>();

	final LockEngine engine = LockEngine.builder()
		.store(InMemoryLockServer.create().connect("shop"))
		.hook(new Leases())
		.listener(new LockListener() {

			@Override
			public void onReleased(Lease lease, Duration held) {
				TransactionFixture.this.events.add("release");
			}

		})
		.build();

	final LockTransactionGuard guard = new LockTransactionGuard(() -> Duration.ofSeconds(5));

	final RecordingDataSource database = new RecordingDataSource(this.events);

	final DataSourceTransactionManager manager = manager(this.database);

	final CapturedLog log = new CapturedLog("io.distributedlock");

	/** The beans that the advisors of later shops can find. */
	BeanFactory beans;

	Shop shop = shop(OnActiveTransaction.DEFER);

	@AfterEach
	void close() {
		this.log.close();
		List<?> open = this.engine.held();
		this.engine.stop(Duration.ZERO);
		this.engine.close();
		assertThat(open).isEmpty();
	}

	static void afterCommit(ThrowingCallable call) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				assertThatNoException().isThrownBy(call);
			}

		});
	}

	static void afterCompletion(ThrowingCallable call) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				assertThatNoException().isThrownBy(call);
			}

		});
	}

	void work() {
		this.events.add("work");
	}

	TransactionStatus begin() {
		return begin(TransactionDefinition.PROPAGATION_REQUIRED);
	}

	TransactionStatus begin(int propagation) {
		TransactionTemplate definition = new TransactionTemplate();
		definition.setPropagationBehavior(propagation);
		return this.manager.getTransaction(definition);
	}

	TransactionTemplate readOnly() {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		template.setReadOnly(true);
		return template;
	}

	void loseLock() {
		Lease lease = LockContext.leases().get(0);
		this.engine.forceRelease(lease.key(), null, lease.fencingToken());
		LockedProxies.eventually().until(() -> !lease.isHeld());
	}

	boolean isKept(String key) {
		return this.engine.find(LockKey.of("payment", key), null).isPresent();
	}

	DataSourceTransactionManager manager(RecordingDataSource source) {
		DataSourceTransactionManager created = new DataSourceTransactionManager(source);
		created.addListener(this.guard);
		return created;
	}

	Advisor advisor(OnActiveTransaction mode) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE, mode,
				true, null);
		DefaultDistributedLockAdvisor advisor = new DefaultDistributedLockAdvisor(() -> this.engine, () -> settings,
				(text) -> text, () -> false, List::of);
		advisor.setBeanFactory(this.beans);
		return advisor;
	}

	Shop shop(OnActiveTransaction mode) {
		return shop(mode, this.manager);
	}

	Shop shop(OnActiveTransaction mode, TransactionManager transactions) {
		List<Advisor> advisors = new ArrayList<>(List.of(
				new DefaultPointcutAdvisor(
						new TransactionInterceptor(transactions, new AnnotationTransactionAttributeSource())),
				advisor(mode)));
		OrderComparator.sort(advisors);
		ProxyFactory factory = new ProxyFactory(new Shop());
		factory.addAdvisors(advisors);
		return (Shop) factory.getProxy();
	}

	/** Applies the transaction rule to leases, as the auto-configuration does. */
	private static final class Leases implements AcquisitionHook {

		private final TransactionRule rule = TransactionRule.create(false, true, null);

		@Override
		public Deferral acquiring(LockTemplate locks, List<LockRequest> requests) {
			return this.rule.acquiring(new BlockingCall("LockTemplate", null, null, locks, requests, List.of(),
					(name) -> LockSettings.NONE));
		}

	}

	static class Shop {

		@DistributedLock(name = "stock")
		@Transactional(readOnly = true)
		public void look(ThrowingCallable work) throws Throwable {
			work.call();
		}

		@DistributedLock(name = "stock")
		@Transactional
		public void buy(ThrowingCallable work) throws Throwable {
			work.call();
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		@Transactional
		public void pay(String key, ThrowingCallable work) throws Throwable {
			work.call();
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void paySeparately(String key, ThrowingCallable work) throws Throwable {
			work.call();
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		public void payWithoutAnnotation(String key, ThrowingCallable work) throws Throwable {
			work.call();
		}

		@DistributedLock(name = "stock")
		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		public void countWithoutTransaction(ThrowingCallable work) throws Throwable {
			work.call();
		}

	}

}
