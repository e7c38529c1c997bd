package io.distributedlock.store.redis.failover;

import io.distributedlock.store.redis.failover.SentinelExperiment.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One round of {@link SentinelFailoverDrill}.
 */
@Tag("gate")
class SentinelFailoverTests {

	@ParameterizedTest
	@EnumSource
	@Execution(ExecutionMode.CONCURRENT)
	void formerPrimaryGrantsNoLocks(Fault fault) {
		SentinelExperiment.run(fault, SentinelFailoverDrill.VERIFIED, 1, false).forEach(SentinelExperiment::verify);
	}

}
