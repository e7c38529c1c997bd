package io.distributedlock.sample.saga;

import java.time.Duration;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.sample.shop.ShopException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;

/**
 * Leads sagas to their end: those that begin here, and those that any instance has left.
 */
@Service
class SagaService {

	/** Too short a time costs work, and does no harm: steps may be done twice. */
	private static final Duration ABANDONED_AFTER = Duration.ofSeconds(4);

	private static final Logger logger = LoggerFactory.getLogger(SagaService.class);

	private final SagaSteps steps;

	private final SagaRepository sagas;

	SagaService(SagaSteps steps, SagaRepository sagas) {
		this.steps = steps;
		this.sagas = sagas;
	}

	/** Who sends an id again is told how that saga stands. */
	Saga order(String id, String article, String account, String country) {
		boolean begun = this.sagas.begin(id, article, account, country);
		Saga saga = this.sagas.find(id)
			.orElseThrow(() -> new ShopException.NotFound("article '" + article + "' or account", account));
		if (!saga.article().equals(article) || !saga.account().equals(account) || !saga.country().equals(country)) {
			throw new ShopException.IdReused(id);
		}
		return begun ? run(saga) : saga;
	}

	@Scheduled(fixedDelayString = "1s")
	void resumeAbandoned() {
		this.sagas.claimAbandoned(ABANDONED_AFTER).forEach(this::run);
	}

	private Saga run(Saga from) {
		Saga saga = from;
		try {
			while (!saga.hasEnded()) {
				saga = step(saga);
			}
		}
		catch (LockNotAcquiredException ex) {
			logger.info("Saga {} will be resumed in state {}: {}", saga.id(), saga.state(), ex.getMessage());
		}
		catch (RuntimeException ex) {
			// No reason to undo anything: the step may have been committed.
			logger.warn("Saga {} failed in state {} and will be resumed", saga.id(), saga.state(), ex);
		}
		return saga;
	}

	Saga step(Saga saga) {
		switch (saga.state()) {
			case RESERVING -> this.steps.reserve(saga);
			case CHARGING -> this.steps.charge(saga);
			case ORDERING -> this.steps.createOrder(saga);
			case REFUNDING -> this.steps.refund(saga);
			case RESTOCKING -> this.steps.restock(saga);
			case COMPLETED, CANCELLED -> throw new IllegalStateException("Saga " + saga.id() + " has already ended");
		}
		return this.sagas.find(saga.id()).orElseThrow();
	}

}
