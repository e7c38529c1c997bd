package io.distributedlock.sample;

import java.util.LinkedHashMap;
import java.util.Map;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the sample's proofs, and writes their figures to the log.
 */
final class Proofs {

	/** All that must hold over any number of instances, with a size that shows it. */
	static final Map<String, Integer> LOCKED = Map.of("flash-sale/2", 50, "flash-sale/3", 50, "flash-sale/4", 300,
			"saga/locked", 60, "transfer/locked", 100, "double-submit/locked", 40, "rate-limit/locked", 150,
			"cache/locked", 100, "statistics/locked", 10);

	private static final Logger logger = LoggerFactory.getLogger(Proofs.class);

	private Proofs() {
	}

	static Report run(Client instance, String proof, int size) {
		Report report = new Report(instance.post("/api/proofs/" + proof, "{\"size\": " + size + "}").as(200));
		logger.info("Proof {} of size {}: {}", proof, size, report);
		return report;
	}

	record Report(JsonNode json) {

		Report assertHoldsOverTwoInstances() {
			assertThat(this.json.at("/finding/holds").asBoolean()).as(toString()).isTrue();
			assertThat(this.json.get("instances").asInt()).isEqualTo(2);
			return this;
		}

		long figure(String label) {
			return figures().get(label);
		}

		private Map<String, Long> figures() {
			Map<String, Long> figures = new LinkedHashMap<>();
			this.json.at("/finding/figures")
				.forEach((figure) -> figures.put(figure.get("label").asString(), figure.get("value").asLong()));
			return figures;
		}

		@Override
		public String toString() {
			return figures() + ", " + this.json.get("instances") + " instances, " + this.json.get("elapsedMillis")
					+ " ms, sent again: " + this.json.get("retries");
		}

	}

}
