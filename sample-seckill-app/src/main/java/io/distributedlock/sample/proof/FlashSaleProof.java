package io.distributedlock.sample.proof;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.sample.load.Latencies;

import org.springframework.stereotype.Component;

/**
 * A fifth more buyers than items; one request in twenty is a second click.
 */
@Component
class FlashSaleProof implements Proof {

	@Override
	public String name() {
		return "flash-sale";
	}

	@Override
	public int defaultSize() {
		return 2000;
	}

	@Override
	public List<String> variants() {
		return List.of("1", "2", "3", "4");
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException {
		String path = "/api/flash-sales/" + trial.id() + "/stages/" + trial.variant();
		trial.balancer().send(0, "POST", path, Map.of("stock", trial.size())).expect(201);
		Latencies latencies = new Latencies();
		Set<String> served = ConcurrentHashMap.newKeySet();
		AtomicInteger twice = new AtomicInteger();
		AtomicLong untilLastOrder = new AtomicLong(1);
		long start = System.nanoTime();
		trial.storm(trial.size() * 24 / 19 + 1, (click) -> {
			String buyer = "user-" + ((click % 20 == 19) ? click - 1 : click);
			long sent = System.nanoTime();
			Answer answer = trial.balancer().send(click, "PUT", path + "/orders/" + buyer).expect(201, 409);
			latencies.add(System.nanoTime() - sent);
			if (answer.status() == 201) {
				untilLastOrder.accumulateAndGet(System.nanoTime() - start, Math::max);
				twice.addAndGet(served.add(buyer) ? 0 : 1);
			}
		});
		Set<String> ordered = trial.sql("SELECT buyer FROM sale_order WHERE sale ^@ :id").query(String.class).set();
		int orders = ordered.size();
		served.removeAll(ordered);
		return Finding.of(Finding.text("%,d sold of %,d", orders, trial.size()),
				Figure.expecting(trial.size(), "Orders", orders),
				Figure.expecting(0, "Oversold units", Math.max(0, orders - trial.size())),
				Figure.expecting(0, "Duplicate purchases", twice.get()),
				Figure.expecting(0, "Lost orders", served.size()),
				Figure.expecting(0, "Remaining stock",
						trial.number("SELECT sum(stock) FROM sale_shard WHERE sale ^@ :id")),
				Figure.of("Orders per second", Math.round(orders * 1e9 / untilLastOrder.get())),
				Figure.of("p99, ms", Math.round(latencies.p99Millis())),
				Figure.of("Shards", trial.number("SELECT count(*) FROM sale_shard WHERE sale ^@ :id")),
				Figure.of("Preallocated sales",
						trial.number("SELECT count(allotment) FROM sale_order WHERE sale ^@ :id")));
	}

}
