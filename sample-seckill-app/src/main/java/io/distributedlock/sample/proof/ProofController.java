package io.distributedlock.sample.proof;

import java.io.IOException;
import java.net.URI;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;

import io.distributedlock.sample.run.CurrentRun;
import io.distributedlock.sample.run.CurrentRun.Claim;
import io.distributedlock.sample.shop.Checks;
import io.distributedlock.sample.shop.InvalidRequestException;
import io.distributedlock.sample.shop.Problems;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Proofs over HTTP. The answer comes when the proof has ended.
 */
@RestController
class ProofController {

	private static final int MAX_SIZE = 100_000;

	private final List<Proof> proofs;

	private final ProofRunner runner;

	private final CurrentRun currentRun;

	private final Cluster cluster;

	private final SecondInstance secondInstance;

	private final String store;

	ProofController(List<Proof> proofs, ProofRunner runner, CurrentRun currentRun, Cluster cluster,
			SecondInstance secondInstance, @Value("${distributed-lock.store}") String store) {
		this.proofs = proofs;
		this.runner = runner;
		this.currentRun = currentRun;
		this.cluster = cluster;
		this.secondInstance = secondInstance;
		this.store = store;
	}

	@PostMapping("/api/proofs/{name}/{variant}")
	ProofRunner.Report run(@PathVariable String name, @PathVariable String variant, @RequestBody Request request)
			throws IOException, SQLException {
		Proof proof = this.proofs.stream()
			.filter((each) -> each.name().equals(name))
			.findFirst()
			.orElseThrow(() -> new InvalidRequestException(
					"Unknown scenario. The scenarios are " + this.proofs.stream().map(Proof::name).toList() + "."));
		if (!proof.variants().contains(variant)) {
			throw new InvalidRequestException(
					"Unknown variant. The variants of " + name + " are " + proof.variants() + ".");
		}
		int size = Objects.requireNonNullElse(request.size(), proof.defaultSize());
		Checks.inRange("size", size, 1, MAX_SIZE);
		try (Claim claim = this.currentRun.claim(name)) {
			return this.runner.run(claim, proof, variant, size, (progress) -> {
			});
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new ProofException("The scenario was interrupted.");
		}
	}

	@GetMapping("/api/cluster")
	ClusterView cluster() {
		// The status is read first, so that RUNNING never comes with an older list.
		SecondInstance.Status second = this.secondInstance.status();
		return new ClusterView(this.store, this.cluster.addresses(), second);
	}

	@ExceptionHandler
	ResponseEntity<?> notCarriedOut(ProofException ex) {
		return Problems.problem(HttpStatus.BAD_GATEWAY, "proof-not-carried-out", "The scenario could not be completed",
				ex.getMessage());
	}

	record Request(@Nullable Integer size) {
	}

	record ClusterView(String store, List<URI> instances, SecondInstance.Status secondInstance) {
	}

}
