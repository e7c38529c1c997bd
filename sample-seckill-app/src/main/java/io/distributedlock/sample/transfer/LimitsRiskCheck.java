package io.distributedlock.sample.transfer;

import java.util.Optional;

import org.springframework.stereotype.Component;

/**
 * Refuses high amounts, and accounts that pay too often.
 */
@Component
class LimitsRiskCheck implements RiskCheck {

	static final long MAX_AMOUNT = 100_000;

	static final int MAX_PER_MINUTE = 300;

	private final AuditTrail audit;

	LimitsRiskCheck(AuditTrail audit) {
		this.audit = audit;
	}

	@Override
	public Optional<Transfer.Result> refusal(Transfer transfer) {
		if (transfer.amount() > MAX_AMOUNT) {
			return Optional.of(Transfer.Result.AMOUNT_TOO_HIGH);
		}
		if (this.audit.paymentsInLastMinute(transfer.from()) >= MAX_PER_MINUTE) {
			return Optional.of(Transfer.Result.TOO_FREQUENT);
		}
		return Optional.empty();
	}

}
