package io.distributedlock.sample.proof;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.springframework.stereotype.Component;

/**
 * Each form is sent twice at once, and a third time when all have been answered.
 */
@Component
class DoubleSubmitProof implements Proof {

	@Override
	public String name() {
		return "double-submit";
	}

	@Override
	public int defaultSize() {
		return 500;
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException {
		Map<Integer, Answer> first = new ConcurrentHashMap<>();
		AtomicInteger differing = new AtomicInteger();
		Trial.Call submit = (click) -> {
			int form = click / 2;
			Answer answer = trial.balancer()
				.send(click, "POST", "/api/submissions",
						Map.of("userId", trial.id(), "requestId", "form-" + form, "article", "lamp"))
				.expect(201);
			if (!first.computeIfAbsent(form, (absent) -> answer).equals(answer)) {
				differing.incrementAndGet();
			}
		};
		trial.storm(2 * trial.size(), submit);
		trial.storm(trial.size(), (form) -> submit.make(2 * form + form % 2));
		long orders = trial.number("SELECT count(*) FROM submitted_order WHERE user_id = :id");
		return Finding.of(Finding.text("%,d orders for %,d forms", orders, trial.size()),
				Figure.of("Requests", trial.done()), Figure.expecting(trial.size(), "Orders", orders),
				Figure.expecting(0, "Inconsistent responses", differing.get()));
	}

}
