package io.distributedlock.sample.transfer;

import java.util.Optional;

/**
 * May refuse a transfer. It is asked under the locks of both accounts, so it knows of all
 * their earlier transfers.
 */
interface RiskCheck {

	Optional<Transfer.Result> refusal(Transfer transfer);

}
