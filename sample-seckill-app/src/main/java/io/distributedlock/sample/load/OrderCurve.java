package io.distributedlock.sample.load;

import java.util.ArrayList;
import java.util.List;

/**
 * The number of confirmed orders over time, for the chart of a load test. When the list
 * is full, it drops every second point and halves its resolution. Thread-safe.
 */
final class OrderCurve {

	static final int MAX_POINTS = 128;

	private final List<Point> points = new ArrayList<>();

	private Point latest = new Point(0, 0);

	private int ordersPerPoint = 1;

	synchronized void addOrder(long elapsedMillis) {
		this.latest = new Point(Math.max(elapsedMillis, this.latest.millis()), this.latest.count() + 1);
		if (isSampled(this.latest)) {
			this.points.add(this.latest);
		}
		if (this.points.size() == MAX_POINTS) {
			this.ordersPerPoint *= 2;
			this.points.removeIf((point) -> !isSampled(point));
		}
	}

	private boolean isSampled(Point point) {
		return point.count() % this.ordersPerPoint == 0;
	}

	/** Returns the points in ascending order, including that of the latest order. */
	synchronized List<Point> points() {
		List<Point> all = new ArrayList<>(this.points);
		if (!isSampled(this.latest)) {
			all.add(this.latest);
		}
		return all;
	}

	/**
	 * The confirmation of an order.
	 *
	 * @param millis the time since the start of the test
	 * @param count the number of orders, including this one
	 */
	record Point(long millis, int count) {
	}

}
