package io.distributedlock.sample.saga;

import java.util.Map;
import java.util.Set;

import io.distributedlock.sample.account.Accounts;
import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.spring.DistributedLock;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * The steps of a saga, each a transaction under the lock of what it changes.
 *
 * <pre>
 * RESERVING --&gt; CHARGING ---&gt; ORDERING --&gt; COMPLETED
 *     |            |             |          (down: the step is refused)
 * CANCELLED &lt;-- RESTOCKING &lt;-- REFUNDING
 * </pre>
 *
 * Why it is safe: the effect of a step commits together with the next state, and only if
 * the saga was still in the state of that step. No state comes twice, so a step that is
 * done twice has one effect.
 */
@Service
@Transactional
class SagaSteps {

	private static final String ARTICLE_LOCK = "article";

	private static final Set<String> DELIVERY_COUNTRIES = Set.of("CN", "DE", "US");

	private final SagaRepository sagas;

	private final Accounts accounts;

	private final Fence fence;

	SagaSteps(SagaRepository sagas, Accounts accounts, Fence fence) {
		this.sagas = sagas;
		this.accounts = accounts;
		this.fence = fence;
	}

	@DistributedLock(name = ARTICLE_LOCK, key = "#saga.article")
	public void reserve(Saga saga) {
		this.fence.enter(ARTICLE_LOCK, saga.article());
		int stock = this.sagas.stock(saga.article());
		if (stock == 0) {
			this.sagas.advance(saga, Saga.State.CANCELLED, "out of stock");
		}
		else if (this.sagas.advance(saga, Saga.State.CHARGING)) {
			this.sagas.setStock(saga.article(), stock - 1);
		}
	}

	@DistributedLock(name = Accounts.LOCK, key = "#saga.account")
	public void charge(Saga saga) {
		this.fence.enter(Accounts.LOCK, saga.account());
		long balance = this.accounts.balance(saga.account());
		if (balance < saga.price()) {
			this.sagas.advance(saga, Saga.State.RESTOCKING, "insufficient funds");
		}
		else if (this.sagas.advance(saga, Saga.State.ORDERING)) {
			this.accounts.setBalances(Map.of(saga.account(), balance - saga.price()));
		}
	}

	/** Reads nothing that could be old, so it needs no fence. */
	@DistributedLock(name = "order", key = "#saga.id")
	public void createOrder(Saga saga) {
		if (!DELIVERY_COUNTRIES.contains(saga.country())) {
			this.sagas.advance(saga, Saga.State.REFUNDING, "no delivery to that country");
		}
		else if (this.sagas.advance(saga, Saga.State.COMPLETED)) {
			this.sagas.createOrder(saga);
		}
	}

	@DistributedLock(name = Accounts.LOCK, key = "#saga.account")
	public void refund(Saga saga) {
		this.fence.enter(Accounts.LOCK, saga.account());
		if (this.sagas.advance(saga, Saga.State.RESTOCKING)) {
			this.accounts.setBalances(Map.of(saga.account(), this.accounts.balance(saga.account()) + saga.price()));
		}
	}

	@DistributedLock(name = ARTICLE_LOCK, key = "#saga.article")
	public void restock(Saga saga) {
		this.fence.enter(ARTICLE_LOCK, saga.article());
		if (this.sagas.advance(saga, Saga.State.CANCELLED)) {
			this.sagas.setStock(saga.article(), this.sagas.stock(saga.article()) + 1);
		}
	}

}
