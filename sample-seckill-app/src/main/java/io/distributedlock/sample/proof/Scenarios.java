package io.distributedlock.sample.proof;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import io.distributedlock.LockStoreException;
import io.distributedlock.sample.load.StartSale;
import io.distributedlock.sample.proof.ScenarioRun.ProofResult;
import io.distributedlock.sample.proof.ScenarioRun.SaleResult;
import io.distributedlock.sample.run.CurrentRun;
import io.distributedlock.sample.run.CurrentRun.Claim;
import io.distributedlock.sample.shop.InvalidRequestException;
import io.distributedlock.sample.shop.Problems;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.stereotype.Service;
import org.springframework.transaction.TransactionException;

/**
 * Runs all variants of a scenario in the background, and retains the latest run of each
 * scenario. A run therefore does not depend on the browser window that started it.
 */
@Service
class Scenarios {

	private static final Logger logger = LoggerFactory.getLogger(Scenarios.class);

	private static final String START = "start";

	private static final long POLL_INTERVAL_MILLIS = 200;

	private final Map<String, ScenarioRun> latest = new ConcurrentHashMap<>();

	private final UUID startupId = UUID.randomUUID();

	private final CurrentRun currentRun;

	private final StartSale sale;

	private final List<Proof> proofs;

	private final ProofRunner runner;

	private final Cluster cluster;

	private final SecondInstance secondInstance;

	Scenarios(CurrentRun currentRun, StartSale sale, List<Proof> proofs, ProofRunner runner, Cluster cluster,
			SecondInstance secondInstance) {
		this.currentRun = currentRun;
		this.sale = sale;
		this.proofs = proofs;
		this.runner = runner;
		this.cluster = cluster;
		this.secondInstance = secondInstance;
	}

	void start(String name) {
		List<String> names = Stream.concat(Stream.of(START), this.proofs.stream().map(Proof::name)).toList();
		if (!names.contains(name)) {
			throw new InvalidRequestException("Unknown scenario. The scenarios are " + names + ".");
		}
		Claim claim = this.currentRun.claim(name);
		ScenarioRun run = new ScenarioRun();
		this.latest.put(name, run);
		Thread thread = Thread.ofPlatform().daemon().name("scenario").start(() -> run.end(runToEnd(name, claim, run)));
		claim.onLost(thread::interrupt);
	}

	/** Closes the claim, and returns the failure or null. */
	private @Nullable String runToEnd(String name, Claim claim, ScenarioRun run) {
		try (claim) {
			awaitSecondInstance();
			runVariants(name, claim, run);
			return null;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return CurrentRun.LOST;
		}
		catch (IOException | SQLException | RuntimeException ex) {
			return explain(name, ex);
		}
	}

	/** The second instance fails if it does not start within its timeout. */
	private void awaitSecondInstance() throws InterruptedException {
		while (this.secondInstance.status().state() == SecondInstance.State.STARTING && !this.cluster.isClosing()) {
			Thread.sleep(POLL_INTERVAL_MILLIS);
		}
	}

	private void runVariants(String name, Claim claim, ScenarioRun run)
			throws IOException, InterruptedException, SQLException {
		Proof proof = this.proofs.stream().filter((each) -> each.name().equals(name)).findFirst().orElse(null);
		if (proof == null) {
			for (boolean lock : List.of(false, true)) {
				run.add(new SaleResult(
						this.sale.run(claim, lock, this.cluster.addresses(), (orders) -> run.track(() -> orders))));
			}
			return;
		}
		for (String variant : proof.variants()) {
			run.add(new ProofResult(this.runner.run(claim, proof, variant, proof.defaultSize(), run::track)));
		}
	}

	private static String explain(String name, Exception ex) {
		if (ex instanceof ProofException || ex instanceof StartSale.IncompleteException) {
			return String.valueOf(ex.getMessage());
		}
		logger.warn("The scenario '{}' failed", name, ex);
		if (ex instanceof LockStoreException) {
			return Problems.NO_LOCK_STORE;
		}
		boolean database = ex instanceof DataAccessResourceFailureException || ex instanceof TransactionException;
		return database ? Problems.NO_DATABASE : "The scenario failed. See the log of the instance.";
	}

	Overview overview() {
		// The runs are read first, so that a result never comes with its own run as
		// current.
		Map<String, ScenarioRun.View> runs = new TreeMap<>();
		this.latest.forEach((name, run) -> runs.put(name, run.view()));
		return new Overview(this.currentRun.name(), runs, this.sale.latestTest(), this.startupId);
	}

	/**
	 * What the page displays.
	 *
	 * @param current the name of the current run
	 * @param scenarios the latest run of each scenario
	 * @param latestTest the id of the latest load test
	 * @param startupId changes with each restart, after which the ids of tests repeat
	 */
	record Overview(@Nullable String current, Map<String, ScenarioRun.View> scenarios, @Nullable String latestTest,
			UUID startupId) {
	}

}
