package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The servers and JVMs of a drill. The output of the JVMs is kept if the drill fails.
 */
abstract class JobDrillFixture {

	final Stores stores = new Stores();

	final Jvms jvms = new Jvms();

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	@AfterEach
	void stop() throws Exception {
		this.jvms.stop();
		this.stores.stop();
	}

	/**
	 * Starts a JVM that runs the jobs on all stores, with a clock that is ahead by the
	 * given time.
	 */
	Process startJvm(String name, Duration lead, String properties) throws IOException {
		return this.jvms.start(this.directory.resolve(name), lead, this.stores.setups, properties);
	}

	/**
	 * Reports on every store, even if the assertions fail for one.
	 */
	void reportAll(long start) throws IOException {
		SoftAssertions softly = new SoftAssertions();
		for (Setup setup : this.stores.setups) {
			report(setup, start, softly);
		}
		softly.assertAll();
	}

	/**
	 * Prints and checks the runs on one store since the start of the measurement.
	 */
	abstract void report(Setup setup, long start, SoftAssertions softly) throws IOException;

}
