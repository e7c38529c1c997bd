package io.distributedlock.application.deployment;

import java.util.List;

import org.springframework.jdbc.support.JdbcUtils;

/**
 * The kinds of work. Each kind has one lock, so two of its units must never overlap.
 */
enum Work {

	LEADER_LOOP, LEADER_CONTAINER, LEADER_SCHEDULE,

	PLAIN_JOB, MIN_HOLD_JOB, DATE_KEY_JOB, SHEDLOCK_JOB,

	LISTENER, ASYNC_METHOD, REQUEST;

	static final List<Work> LEADERS = List.of(LEADER_LOOP, LEADER_CONTAINER, LEADER_SCHEDULE);

	static final List<Work> JOBS = List.of(PLAIN_JOB, MIN_HOLD_JOB, DATE_KEY_JOB, SHEDLOCK_JOB);

	static final List<Work> CALLS = List.of(LISTENER, ASYNC_METHOD, REQUEST);

	/** Returns the name of the election's bean, or of the scheduled method. */
	String javaName() {
		return JdbcUtils.convertUnderscoreNameToPropertyName(name());
	}

}
