package io.distributedlock.sample.proof;

import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.sample.ratelimit.RateLimit;

import org.springframework.stereotype.Component;

/**
 * One user asks as fast as can be. In the variant "unlocked" each instance counts for
 * itself.
 */
@Component
class RateLimitProof implements Proof {

	private final RateLimit limit;

	RateLimitProof(RateLimit limit) {
		this.limit = limit;
	}

	@Override
	public String name() {
		return "rate-limit";
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException {
		AtomicInteger admitted = new AtomicInteger();
		long start = System.nanoTime();
		trial.storm(trial.size(), (number) -> {
			if (trial.balancer()
				.send(number, "POST", "/api/admissions/" + trial.id())
				.expect(204, 429)
				.status() == 204) {
				admitted.incrementAndGet();
			}
		});
		if (System.nanoTime() - start > this.limit.window().toNanos()) {
			throw new ProofException("The requests took longer than one rate limit window. Choose a smaller size.");
		}
		return Finding.of(Finding.text("%,d accepted, limit %,d", admitted.get(), this.limit.requests()),
				Figure.of("Requests", trial.done()),
				Figure.expecting(Math.min(trial.size(), this.limit.requests()), "Accepted", admitted.get()),
				Figure.of("Rejected with HTTP 429", trial.done() - admitted.get()));
	}

}
