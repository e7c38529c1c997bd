package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.time.temporal.ChronoUnit;

import io.distributedlock.store.redis.protocol.Answer;

/**
 * What {@code part-server.lua} reports about a primary.
 *
 * @param time the server time in microseconds
 * @param pauseEnd the server time until which the bucket grants nothing
 * @param id changes with every restart and promotion
 * @param replicas the number of replicas that are online
 * @param evictionPolicy the policy, or an empty string if the server cannot evict keys
 * @param node the id of the Cluster node, or an empty string if scripts cannot read one
 */
public record ServerReport(long time, long pauseEnd, String id, int replicas, String evictionPolicy, String node) {

	public static ServerReport of(Answer answer) {
		boolean hasNode = answer.textToEnd(4).contains(",");
		return new ServerReport(answer.number(0), answer.number(1), answer.text(2), (int) answer.number(3),
				answer.text(4), hasNode ? answer.text(5) : "");
	}

	/**
	 * Returns the rest of the pause, which is zero if it has ended.
	 */
	public Duration pause() {
		return Duration.of(Math.max(0, this.pauseEnd - this.time), ChronoUnit.MICROS);
	}

	/**
	 * Returns the text that a script compares with the current state of the server.
	 */
	String view() {
		return this.id + ',' + this.replicas + ',' + this.evictionPolicy + (this.node.isEmpty() ? "" : ',' + this.node);
	}

}
