package io.distributedlock.spring;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.Stream;

import com.baomidou.dynamic.datasource.tx.TransactionContext;
import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.template.DefaultReactiveLockTemplate;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests locks inside reactive, MongoDB and foreign transactions of the caller.
 */
class CallerTransactionTests extends TransactionFixture {

	private static final LockRequest STOCK = LockRequest.of("stock");

	private final SlowTransactions reactive = new SlowTransactions();

	@Test
	void lockInsideATransactionOfAnotherLibraryIsRejected() {
		TransactionContext.bind("transaction");
		try {
			assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(() -> this.shop.buy(NOTHING));
			assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(() -> this.engine.acquire(STOCK));
		}
		finally {
			TransactionContext.remove();
		}
	}

	@Test
	void readWriteReactiveTransactionRejectsEveryWayToLock() {
		ReactiveLockTemplate locks = template(OnActiveTransaction.DEFER);
		assertThat(List.<Mono<?>>of(orders().place(Mono.empty()), locks.execute(STOCK, Mono::just),
				locks.executeMany(STOCK, Mono::just).next(), locks.executeAll(List.of(STOCK), Mono::just),
				locks.acquire(STOCK), locks.acquireAll(List.of(STOCK))))
			.allSatisfy((call) -> assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(inTransaction(false, call)::block)
				.withMessageContainingAll("'stock'", "reactive", "same lock"));
		assertThat(this.events).isEmpty();
	}

	@Test
	void reactiveLockIsAllowedIfTheCallersCommitCannotLoseAnUpdate() {
		Orders orders = orders();
		Mono<String> done = Mono.just("done");
		Mono<String> withoutTransaction = TransactionalOperator
			.create(this.reactive, new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_SUPPORTS))
			.transactional(orders.place(done));
		assertThat(List.of(inTransaction(true, orders.place(done)), inTransaction(false, orders.separately(done)),
				inTransaction(false, orders.outside(done)), orders.place(inTransaction(false, orders.place(done))),
				withoutTransaction,
				inTransaction(false,
						template(OnActiveTransaction.DEFER).execute(STOCK.withPermits(2), (lease) -> done))))
			.allSatisfy((call) -> assertThat(call.block()).isEqualTo("done"));
	}

	@Test
	void rejectModeCoversAReadOnlyReactiveTransaction() {
		assertThatExceptionOfType(IllegalTransactionStateException.class)
			.isThrownBy(inTransaction(true, template(OnActiveTransaction.REJECT).execute(STOCK, Mono::just))::block)
			.withMessageContaining("is REJECT");
	}

	// The driver contacts no server until the first command, whose reply sets the time.
	@Test
	void mongoTransactionRejectsALockAfterItsFirstCommand() throws Throwable {
		try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
				MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + silent.getLocalPort())) {
			ClientSession session = client.startSession();
			MongoTransactionManager mongo = new MongoTransactionManager(
					new SimpleMongoClientDatabaseFactory(client, "shop") {

						@Override
						public ClientSession getSession(ClientSessionOptions options) {
							return session;
						}

					});
			mongo.addListener(this.guard);
			TransactionStatus transaction = mongo.getTransaction(null);
			this.shop.payWithoutAnnotation("before", NOTHING);
			session.advanceOperationTime(new BsonTimestamp(1));
			List<Throwable> rejections = Stream
				.of(catchThrowable(() -> this.shop.payWithoutAnnotation("after", NOTHING)),
						catchThrowable(() -> this.engine.acquire(STOCK)))
				.toList();
			this.engine.acquire(LockRequest.of("payment", "before")).close();
			mongo.commit(transaction);
			assertThat(rejections)
				.allSatisfy((rejection) -> assertThat(rejection).isInstanceOf(IllegalTransactionStateException.class)
					.hasMessageContaining("MongoDB"));
		}
	}

	private <T> Mono<T> inTransaction(boolean readOnly, Mono<T> work) {
		this.reactive.firstEnd.complete(null);
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		definition.setReadOnly(readOnly);
		return TransactionalOperator.create(this.reactive, definition).transactional(work);
	}

	private ReactiveLockTemplate template(OnActiveTransaction mode) {
		return new DefaultReactiveLockTemplate(this.engine,
				new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE, mode, true, null));
	}

	private Orders orders() {
		ProxyFactory factory = new ProxyFactory(new Orders());
		factory.addAdvisor(advisor(OnActiveTransaction.DEFER));
		return (Orders) factory.getProxy();
	}

	static class Orders {

		@DistributedLock(name = "stock")
		public Mono<String> place(Mono<String> work) {
			return work;
		}

		@DistributedLock(name = "stock")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public Mono<String> separately(Mono<String> work) {
			return work;
		}

		@DistributedLock(name = "stock")
		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		public Mono<String> outside(Mono<String> work) {
			return work;
		}

	}

}
