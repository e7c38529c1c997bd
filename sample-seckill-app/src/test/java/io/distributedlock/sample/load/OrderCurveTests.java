package io.distributedlock.sample.load;

import io.distributedlock.sample.load.OrderCurve.Point;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link OrderCurve}.
 */
class OrderCurveTests {

	@ParameterizedTest
	@ValueSource(ints = { 1, 127, 128, 129, 1_000_001 })
	void curveIsBoundedAndHasOnlyMeasuredPoints(int orders) {
		OrderCurve curve = new OrderCurve();
		for (long order = 1; order <= orders; order++) {
			curve.addOrder(order * order);
		}
		assertThat(curve.points()).hasSizeBetween(Math.min(orders, OrderCurve.MAX_POINTS / 2), OrderCurve.MAX_POINTS)
			.allMatch((point) -> point.millis() == (long) point.count() * point.count())
			.extracting(Point::count)
			.isSorted()
			.doesNotHaveDuplicates()
			.endsWith(orders);
	}

}
