package io.distributedlock.boot3;

import io.distributedlock.test.DowngradeContractTests;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.RealTimeBench;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;
import org.junit.jupiter.api.Tag;

/**
 * All parts of the store contract, for the clients of the oldest supported Spring Boot.
 */
@Tag("all")
@Tag("release")
abstract class FullContract extends LockStoreContractTests
		implements RealTimeBench, DowngradeContractTests, FairContractTests, InspectQueueContractTests,
		MessageContractTests, MultiContractTests, PermitContractTests, SharedContractTests, SignalContractTests {

}
