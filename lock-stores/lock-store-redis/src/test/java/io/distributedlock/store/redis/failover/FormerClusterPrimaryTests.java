package io.distributedlock.store.redis.failover;

import io.distributedlock.store.redis.failover.ClusterFailoverDrill.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The short version of {@link ClusterFailoverDrill}.
 */
@Tag("all")
class FormerClusterPrimaryTests {

	@ParameterizedTest
	@EnumSource(names = { "FAILOVER", "HUNG_PRIMARY" })
	void formerPrimaryGrantsNoLocks(Fault fault) {
		new ClusterFailoverDrill().run(fault, 1);
	}

}
