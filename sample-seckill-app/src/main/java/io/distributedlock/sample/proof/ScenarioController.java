package io.distributedlock.sample.proof;

import io.distributedlock.sample.proof.Scenarios.Overview;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * Starts the scenarios of the page, and reports their state.
 */
@RestController
@RequestMapping("/api/scenarios")
class ScenarioController {

	private final Scenarios scenarios;

	ScenarioController(Scenarios scenarios) {
		this.scenarios = scenarios;
	}

	@GetMapping
	Overview overview() {
		return this.scenarios.overview();
	}

	// Requiring JSON prevents a form on another site from starting a run.
	@PostMapping(path = "/{name}", consumes = "application/json")
	@ResponseStatus(HttpStatus.ACCEPTED)
	Overview start(@PathVariable String name) {
		this.scenarios.start(name);
		return this.scenarios.overview();
	}

}
