package io.distributedlock.sample.flashsale;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;

import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.stereotype.Component;

/**
 * Writes the orders of concurrent buyers in one commit. Orders that arrive during a
 * commit form the next batch, so a single order is not delayed. A buyer receives the
 * result only after the commit, so a crash loses no confirmed order.
 */
@Component
class OrderWriter implements AutoCloseable {

	/** Holds at most one order for each request thread. */
	private final BlockingQueue<PendingOrder> pending = new LinkedBlockingQueue<>();

	private final ExecutorService writer = Executors
		.newSingleThreadExecutor(new CustomizableThreadFactory("order-writer-"));

	private final SaleRepository sales;

	OrderWriter(SaleRepository sales) {
		this.sales = sales;
	}

	/**
	 * Creates an order and waits for its commit. The timeouts of the data source limit
	 * the wait.
	 * @param allotment the allotment that the item was taken from
	 * @param buyer the buyer
	 * @return false if the allotment has ended, or the buyer already has an order
	 */
	boolean createOrderFrom(long allotment, String buyer) {
		PendingOrder order = new PendingOrder(allotment, buyer, new CompletableFuture<>());
		this.pending.add(order);
		this.writer.execute(this::writePending);
		try {
			return order.created().join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : ex;
		}
	}

	private void writePending() {
		List<PendingOrder> orders = new ArrayList<>();
		this.pending.drainTo(orders);
		try {
			orders.stream().collect(Collectors.groupingBy(PendingOrder::allotment)).forEach(this::write);
		}
		catch (RuntimeException | Error ex) {
			// Orders that are already committed keep their result.
			orders.forEach((order) -> order.created().completeExceptionally(ex));
		}
	}

	private void write(long allotment, List<PendingOrder> orders) {
		List<String> buyers = orders.stream().map(PendingOrder::buyer).toList();
		Set<String> created = new HashSet<>(this.sales.createOrdersFrom(allotment, buyers));
		// If a buyer occurs twice in the batch, only the first request succeeds.
		orders.forEach((order) -> order.created().complete(created.remove(order.buyer())));
	}

	@Override
	public void close() {
		this.writer.shutdown();
	}

	private record PendingOrder(long allotment, String buyer, CompletableFuture<Boolean> created) {
	}

}
