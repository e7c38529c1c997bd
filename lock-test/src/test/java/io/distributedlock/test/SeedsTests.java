package io.distributedlock.test;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spi.LockStore;
import io.distributedlock.test.contract.Seeds;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests for {@link Seeds}.
 */
@Isolated
@Tag("all")
class SeedsTests {

	private static final String PROPERTY = "lock.test.seed";

	private final @Nullable String originalSeed = System.getProperty(PROPERTY);

	private final PrintStream originalOut = System.out;

	private final ByteArrayOutputStream output = new ByteArrayOutputStream();

	@BeforeEach
	void clearSeedAndCaptureOutput() {
		System.clearProperty(PROPERTY);
		System.setOut(new PrintStream(this.output, true, StandardCharsets.UTF_8));
	}

	@AfterEach
	void restoreSeedAndOutput() {
		System.setOut(this.originalOut);
		System.clearProperty(PROPERTY);
		if (this.originalSeed != null) {
			System.setProperty(PROPERTY, this.originalSeed);
		}
	}

	@Test
	void defaultSeedIsUsedAndPrintedWithItsTest() {
		assertThat(Seeds.fixed(7)).isEqualTo(7);
		assertThat(printed()).contains("SeedsTests.defaultSeedIsUsedAndPrintedWithItsTest: -Dlock.test.seed=7");
	}

	@Test
	void propertyOverridesFixedAndFreshSeeds() {
		System.setProperty(PROPERTY, "-12");
		assertThat(Seeds.fixed(7)).isEqualTo(-12);
		assertThat(Seeds.fresh()).isEqualTo(-12);
	}

	@Test
	void malformedSeedIsRejected() {
		System.setProperty(PROPERTY, "12L");
		assertThatIllegalArgumentException().isThrownBy(Seeds::fresh).withMessageContaining("lock.test.seed is '12L'");
	}

	@Test
	void printedSeedRepeatsTheCommandsOfTheRandomContractTest() {
		List<String> first = commandsOfTheRandomContractTest();
		String seed = printed().substring(printed().lastIndexOf('=') + 1).strip();
		assertThat(first).hasSizeGreaterThan(1000);
		assertThat(commandsOfTheRandomContractTest()).isNotEqualTo(first);
		System.setProperty(PROPERTY, seed);
		assertThat(commandsOfTheRandomContractTest()).as("commands with seed %s", seed).isEqualTo(first);
	}

	private String printed() {
		return this.output.toString(StandardCharsets.UTF_8);
	}

	private static List<String> commandsOfTheRandomContractTest() {
		List<String> commands = new ArrayList<>();
		LockStoreContractTests contract = new InMemoryLockStoreManualClockTests() {

			@Override
			protected LockStore createStore(String instance) {
				// The rest of the name is different in each run.
				String jvm = instance.substring(0, instance.lastIndexOf('-'));
				return FaultyLockStore.around(super.createStore(instance)).otherwise((kind) -> {
					commands.add(jvm + " " + kind);
					return Fault.none();
				}).store();
			}

		};
		try {
			contract.whoeverAsksIsNeverBesideAnotherWhateverHappenedBefore();
		}
		finally {
			contract.closeStores();
		}
		return commands;
	}

}
