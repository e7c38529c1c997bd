package io.distributedlock.sample.proof;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

import io.distributedlock.sample.run.CurrentRun;
import io.distributedlock.sample.run.CurrentRun.Claim;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/**
 * Runs one variant of a proof.
 */
@Service
class ProofRunner {

	private final Cluster cluster;

	private final JdbcClient jdbc;

	ProofRunner(Cluster cluster, JdbcClient jdbc) {
		this.cluster = cluster;
		this.jdbc = jdbc;
	}

	/**
	 * Runs a variant, and waits for its end.
	 * @param progress receives the source of the number of completed requests
	 */
	Report run(Claim claim, Proof proof, String variant, int size, Consumer<IntSupplier> progress)
			throws IOException, InterruptedException, SQLException {
		try (Trial trial = new Trial(variant, size, this.cluster, this.jdbc)) {
			progress.accept(trial::done);
			// The first request to an instance starts its servlet, which is not measured.
			trial.balancer().askEach("/api/accounts/ann");
			long start = System.nanoTime();
			Finding finding = proof.run(trial);
			if (!claim.isHeld()) {
				throw new ProofException(CurrentRun.LOST);
			}
			return new Report(finding, trial.balancer().instancesHeard(),
					TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start), trial.balancer().retries());
		}
	}

	record Report(Finding finding, int instances, long elapsedMillis, Map<String, Integer> retries) {
	}

}
