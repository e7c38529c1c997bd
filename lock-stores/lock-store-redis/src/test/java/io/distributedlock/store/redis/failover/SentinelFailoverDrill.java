package io.distributedlock.store.redis.failover;

import java.util.List;
import java.util.Map;

import io.distributedlock.store.redis.failover.Contender.Variant;
import io.distributedlock.store.redis.failover.SentinelExperiment.Fault;
import io.distributedlock.store.redis.failover.Workload.Figures;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ten planned failovers and ten hung primaries. Takes about four minutes, runs by name
 * only, and logs the figures. {@code -Dlock.test.redisson=true} adds Redisson for
 * comparison. {@link SentinelFailoverTests} is the short version.
 */
class SentinelFailoverDrill {

	static final List<Variant> VERIFIED = List.of(Variant.LETTUCE, Variant.JEDIS, Variant.LETTUCE_ONE_REPLICA,
			Variant.JEDIS_ONE_REPLICA);

	private static final Logger logger = LoggerFactory.getLogger(SentinelFailoverDrill.class);

	private static final int ROUNDS = 10;

	@ParameterizedTest
	@EnumSource
	@Execution(ExecutionMode.CONCURRENT)
	void formerPrimaryGrantsNoLocks(Fault fault) {
		List<Variant> variants = Boolean.getBoolean("lock.test.redisson") ? List.of(Variant.values()) : VERIFIED;
		Map<Variant, Figures> results = SentinelExperiment.run(fault, variants, ROUNDS, true);
		results.forEach((variant, figures) -> logger.info("{} x {}, {}: {}", ROUNDS, fault, variant, figures));
		VERIFIED.forEach((variant) -> SentinelExperiment.verify(variant, results.get(variant)));
	}

}
