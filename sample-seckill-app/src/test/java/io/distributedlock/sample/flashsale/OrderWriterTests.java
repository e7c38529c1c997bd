package io.distributedlock.sample.flashsale;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

import io.distributedlock.sample.SeckillTest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link OrderWriter}.
 */
@SeckillTest
class OrderWriterTests {

	private final String sale = UUID.randomUUID().toString();

	@Autowired
	private OrderWriter writer;

	@Autowired
	private JdbcClient jdbc;

	@Autowired
	private TransactionTemplate transaction;

	private long allotment;

	/** The date prevents the application's job from ending the allotment. */
	@BeforeEach
	void createAllotment() {
		this.allotment = this.jdbc.sql("""
				INSERT INTO sale_allotment (sale, shard, items, taken_at) VALUES (?, 0, 10, now() + interval '1 day')
				RETURNING id
				""").param(this.sale).query(Long.class).single();
	}

	@AfterEach
	void deleteAllotment() {
		this.jdbc.sql("DELETE FROM sale_allotment WHERE id = ?").param(this.allotment).update();
	}

	@Test
	void concurrentOrdersShareOneCommitAndEachBuyerSucceedsOnce() throws Exception {
		List<Boolean> created = new ArrayList<>();
		for (Future<Boolean> order : orderInOneBatch("ann", "bob", "ann", "first", "{\"c\\, NULL}")) {
			created.add(order.get(10, TimeUnit.SECONDS));
		}
		assertThat(created).containsExactly(true, true, false, false, true);
		assertThat(this.jdbc.sql("SELECT count(*) FROM sale_order WHERE sale = ? GROUP BY xmin::text")
			.param(this.sale)
			.query(Integer.class)
			.list()).as("orders in each transaction").containsExactlyInAnyOrder(1, 3);
	}

	@Test
	void failedBatchFailsAllItsOrdersAndNoLaterOrder() {
		// PostgreSQL rejects this character. Over HTTP, the controller rejects it first.
		for (Future<Boolean> order : orderInOneBatch("ann", "\0")) {
			assertThat(order).failsWithin(10, TimeUnit.SECONDS)
				.withThrowableThat()
				.withCauseInstanceOf(DataAccessException.class);
		}
		assertThat(this.writer.createOrderFrom(this.allotment, "ann")).isTrue();
	}

	/** Blocks the writer with the order of "first" until the other orders are queued. */
	private List<Future<Boolean>> orderInOneBatch(String... buyers) {
		return this.transaction.execute((status) -> {
			this.jdbc.sql("SELECT id FROM sale_allotment WHERE id = ? FOR UPDATE")
				.param(this.allotment)
				.query(Long.class)
				.single();
			Future<Boolean> first = order("first");
			Awaitility.await()
				.pollInSameThread()
				.until(() -> this.jdbc.sql(
						"SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))")
					.query(Boolean.class)
					.single());
			List<Future<Boolean>> orders = List.of(buyers).stream().map(this::order).toList();
			assertThat(first).as("an order that is not committed").isNotDone();
			return orders;
		});
	}

	private Future<Boolean> order(String buyer) {
		FutureTask<Boolean> order = new FutureTask<>(() -> this.writer.createOrderFrom(this.allotment, buyer));
		Thread thread = new Thread(order);
		thread.start();
		Awaitility.await()
			.pollInterval(5, TimeUnit.MILLISECONDS)
			.until(() -> thread.getState() == Thread.State.WAITING || order.isDone());
		return order;
	}

}
