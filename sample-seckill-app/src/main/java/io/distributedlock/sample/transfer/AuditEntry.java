package io.distributedlock.sample.transfer;

import java.time.Duration;

/**
 * What became of a transfer.
 *
 * @param transfer what was asked for
 * @param result whether it was done, or why not
 * @param waited for the locks, and after them for a connection
 * @param fromToken fencing token of the lock of the account that pays
 * @param toToken that of the other account
 */
record AuditEntry(Transfer transfer, Transfer.Result result, Duration waited, long fromToken, long toToken) {
}
