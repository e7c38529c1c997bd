package io.distributedlock.test;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.test.contract.CallerKind;
import io.distributedlock.test.contract.ContractTest;
import io.distributedlock.test.contract.Encounters;
import io.distributedlock.test.contract.EngineEncounters;
import io.distributedlock.test.contract.RandomCallers;
import io.distributedlock.test.contract.Seeds;
import io.distributedlock.test.contract.SlowTest;
import io.distributedlock.test.contract.StoreClock;

/**
 * What callers of every kind that a store knows must see of each other, however often
 * they ask: plain ones, those in strict order, readers and holders of permits. A store
 * may remember what it answered last; these tests are there for what it then takes for
 * granted. {@link LockStoreContractTests} includes this suite.
 */
interface ContentionContractTests extends ContractBench {

	@SlowTest
	default void whoeverAsksAgainGetsInWhenTheHolderHasGivenBackAndNoSooner() {
		Encounters pairs = pairs();
		StoreClient holder = client("jvm-1");
		StoreClient waiter = client("jvm-2");
		pairs.hold(holder.store(), StoreClient.LONG_TTL);
		pairs.insist(waiter.store(), client("jvm-3").store());
		// Nobody keeps a place for so long, and who comes back begins anew.
		pass(queueEntryTtl().plus(expirySlack()));
		for (int turn = 0; turn < 4; turn++) {
			pairs.insist(waiter.store(), client("jvm-3").store());
			pairs.giveBack(holder.store());
			pairs.getIn(waiter.store(), Duration.ZERO, expirySlack());
			pairs.changeRoles();
			StoreClient formerly = holder;
			holder = waiter;
			waiter = formerly;
		}
	}

	@SlowTest
	default void whoeverAsksAgainGetsInWhenTheTtlOfTheHolderIsOverAndNoSooner() {
		Encounters pairs = pairs();
		startClock();
		pairs.hold(client("jvm-1").store(), shortTtl());
		pairs.getIn(client("jvm-2").store(), shortTtl(), expirySlack());
	}

	@SlowTest
	default void whoeverAsksAgainGetsInSomeTimeAfterTheHolderHasDiedAndNotBeforeItsTtlIsOver() {
		Encounters pairs = pairs();
		startClock();
		StoreClient dying = new StoreClient("jvm-8", closing("jvm-8"));
		pairs.hold(dying.store(), shortTtl());
		dying.store().close();
		pairs.getIn(client("jvm-2").store(), shortTtl(), deathSlack());
	}

	@ContractTest
	default void whoeverAsksIsNeverBesideAnotherWhateverHappenedBefore() {
		List<LockStore> stores = Stream.of("jvm-1", "jvm-2", "jvm-3").map((jvm) -> client(jvm).store()).toList();
		RandomCallers callers = new RandomCallers(stores, key(), clock(), Seeds.fresh());
		callers.run(250);
	}

	@ContractTest
	default void callersOfAnotherEngineGetInWhenTheHolderHasGivenBackAndNoSooner() {
		try (EngineEncounters pairs = pairsOfEngines()) {
			pairs.begin((holder) -> true, false);
			pairs.insist(true);
			pairs.giveBack();
			pairs.getIn(Duration.ZERO);
		}
	}

	@SlowTest
	default void callersOfAnotherEngineGetInWhenTheTtlOfTheHolderIsOverAndNoSooner() {
		try (EngineEncounters pairs = pairsOfEngines()) {
			pairs.begin((holder) -> true, true);
			pairs.getIn(expirySlack());
		}
	}

	@SlowTest
	default void callersOfAnotherEngineGetInSomeTimeAfterThatOfTheHolderHasDied() {
		try (EngineEncounters pairs = pairsOfEngines()) {
			pairs.begin((holder) -> true, true);
			pairs.die();
			pairs.getIn(deathSlack());
		}
	}

	/**
	 * Where the store lets no readers in beside a writer that goes on reading, they wait
	 * for it like all others.
	 */
	@ContractTest
	default void callersOfAnotherEngineGetInBesideAWriterThatGoesOnReadingOnlyToRead() {
		if (!(client("jvm-1").store() instanceof SharedLockStore)) {
			return;
		}
		try (EngineEncounters pairs = pairsOfEngines()) {
			pairs.begin((holder) -> holder == CallerKind.PLAIN, false);
			pairs.goOnReading();
			pairs.insist(this instanceof DowngradeContractTests);
			pairs.giveBack();
			pairs.getIn(Duration.ZERO);
		}
	}

	private StoreClock clock() {
		return new StoreClock(this::nanoTime, this::pass);
	}

	private Encounters pairs() {
		return new Encounters(client("jvm-1").store(), key(), clock(), (holder) -> true);
	}

	private EngineEncounters pairsOfEngines() {
		return new EngineEncounters(key(), clock(), closing("jvm-6"), closing("jvm-7"));
	}

	/**
	 * Connects a JVM whose store the test closes itself.
	 * @param instance what it is called
	 * @return a new store
	 */
	LockStore closing(String instance);

}
