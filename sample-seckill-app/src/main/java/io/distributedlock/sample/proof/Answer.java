package io.distributedlock.sample.proof;

import java.time.Duration;
import java.util.stream.IntStream;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * What an instance has answered.
 *
 * @param status the HTTP status
 * @param body the body, which may be empty
 * @param retryAfter when to ask again, zero if it does not say
 */
record Answer(int status, String body, Duration retryAfter) {

	JsonNode json() {
		return JsonMapper.shared().readTree(this.body);
	}

	/** Whether the request has not been decided, and should be sent again. */
	boolean isTransient() {
		return this.status == 503 || this.body.contains("urn:seckill:lock-lost")
				|| this.body.contains("urn:seckill:stale-token");
	}

	Answer expect(int... statuses) {
		if (IntStream.of(statuses).noneMatch((expected) -> expected == this.status)) {
			throw new ProofException(
					"An instance returned the unexpected HTTP status " + this.status + ": " + this.body);
		}
		return this;
	}

}
