package io.distributedlock.spi;

import java.time.Duration;

import io.distributedlock.LockKey;

/**
 * Asks to turn an exclusive grant into a reader's share.
 *
 * @param key which lock
 * @param attempt names the exclusive grant, which ends
 * @param reader names the share that takes its place; it has been used for nothing else
 * @param ttl the minimum time for which the read lock lasts from now. It never expires
 * before the exclusive lock would have expired
 * @param timeout after this time without an answer the command fails
 */
public record DowngradeCommand(LockKey key, AttemptId attempt, AttemptId reader, Duration ttl, Duration timeout) {
}
