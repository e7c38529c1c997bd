package io.distributedlock.sample.transfer;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.sample.account.Accounts;
import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.sample.shop.ShopException;
import io.distributedlock.spring.DistributedLock;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * Moves money. {@code lockAll} takes both locks in one order, so transfers in opposite
 * directions cannot deadlock.
 */
@Service
class TransferService {

	private final Accounts accounts;

	private final RiskCheck risk;

	private final AuditTrail audit;

	private final Fence fence;

	TransferService(Accounts accounts, RiskCheck risk, AuditTrail audit, Fence fence) {
		this.accounts = accounts;
		this.risk = risk;
		this.audit = audit;
		this.fence = fence;
	}

	/**
	 * A refusal is a result, since an exception would roll back its audit row.
	 * @param askedAt {@link System#nanoTime()} before the call
	 */
	@Transactional
	@DistributedLock(name = Accounts.LOCK, lockAll = { "#transfer.from", "#transfer.to" })
	public AuditEntry transfer(Transfer transfer, long askedAt) {
		Duration waited = Duration.ofMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - askedAt));
		Map<String, Long> tokens = new HashMap<>();
		for (String account : Stream.of(transfer.from(), transfer.to()).sorted().toList()) {
			tokens.put(account, this.fence.enter(Accounts.LOCK, account));
		}
		Optional<AuditEntry> earlier = this.audit.find(transfer.id());
		if (earlier.isPresent()) {
			return earlier.filter((entry) -> entry.transfer().equals(transfer))
				.orElseThrow(() -> new ShopException.IdReused(transfer.id()));
		}
		Transfer.Result result = this.risk.refusal(transfer).orElseGet(() -> move(transfer));
		AuditEntry entry = new AuditEntry(transfer, result, waited, tokens.get(transfer.from()),
				tokens.get(transfer.to()));
		this.audit.add(entry);
		return entry;
	}

	private Transfer.Result move(Transfer transfer) {
		long from = this.accounts.balance(transfer.from());
		long to = this.accounts.balance(transfer.to());
		if (from < transfer.amount()) {
			return Transfer.Result.INSUFFICIENT_FUNDS;
		}
		this.accounts
			.setBalances(Map.of(transfer.from(), from - transfer.amount(), transfer.to(), to + transfer.amount()));
		return Transfer.Result.DONE;
	}

}
