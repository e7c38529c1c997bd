package io.distributedlock.sample.doublesubmit;

import java.time.OffsetDateTime;
import java.util.Optional;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.sample.shop.ShopException;
import io.distributedlock.spring.DistributedLock;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * Makes one order for each request id of a user. The lock lets a second request wait for
 * the first, and the table has the answer, at once or a year later.
 */
@Service
class SubmissionService {

	private static final String LOCK = "submission";

	private final JdbcClient jdbc;

	private final Fence fence;

	SubmissionService(JdbcClient jdbc, Fence fence) {
		this.jdbc = jdbc;
		this.fence = fence;
	}

	@Transactional
	@DistributedLock(name = LOCK, key = { "#userId", "#requestId" })
	public Receipt submit(String userId, String requestId, String article) {
		this.fence.enter(LOCK, userId, requestId);
		Receipt receipt = findOrder(userId, requestId).orElseGet(() -> createOrder(userId, requestId, article));
		if (!receipt.article().equals(article)) {
			throw new ShopException.IdReused(requestId);
		}
		return receipt;
	}

	private Optional<Receipt> findOrder(String userId, String requestId) {
		return this.jdbc.sql("SELECT * FROM submitted_order WHERE user_id = ? AND request_id = ? LIMIT 1")
			.params(userId, requestId)
			.query(Receipt.class)
			.optional();
	}

	private Receipt createOrder(String userId, String requestId, String article) {
		return this.jdbc.sql("INSERT INTO submitted_order (user_id, request_id, article) VALUES (?, ?, ?) RETURNING *")
			.params(userId, requestId, article)
			.query(Receipt.class)
			.single();
	}

	record Receipt(long orderId, String article, OffsetDateTime createdAt) {
	}

}
