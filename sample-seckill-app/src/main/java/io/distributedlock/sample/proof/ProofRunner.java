package io.distributedlock.sample.proof;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/**
 * Runs proofs, one at a time in the cluster: two would spoil each other's figures.
 */
@Service
class ProofRunner {

	private final Cluster cluster;

	private final JdbcClient jdbc;

	private volatile @Nullable Trial current;

	ProofRunner(Cluster cluster, JdbcClient jdbc) {
		this.cluster = cluster;
		this.jdbc = jdbc;
	}

	/** Returns nothing if another proof is under way. */
	@DistributedLock(name = "proof", ttl = "10s", waitTime = "1s", onFailure = OnFailure.SKIP)
	public Optional<Report> run(Proof proof, String variant, int size)
			throws IOException, InterruptedException, SQLException {
		try (Trial trial = new Trial(variant, size, this.cluster, this.jdbc)) {
			this.current = trial;
			// The first request to an instance starts its servlet, which is not measured.
			trial.balancer().askEach("/api/accounts/ann");
			long start = System.nanoTime();
			Finding finding = proof.run(trial);
			return Optional.of(new Report(finding, trial.balancer().instancesHeard(),
					TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start), trial.balancer().retries()));
		}
		finally {
			this.current = null;
		}
	}

	/** Returns how many calls of the proof that runs here have ended. */
	public int progress() {
		Trial trial = this.current;
		return (trial != null) ? trial.done() : 0;
	}

	record Report(Finding finding, int instances, long elapsedMillis, Map<String, Integer> retries) {
	}

}
