package io.distributedlock.boot.autoconfigure;

import io.distributedlock.spi.Ticker;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.Assert;

/**
 * Finds the clock of the engine. Only the in-memory store provides one, because the other
 * stores expire locks by the clocks of their servers.
 */
final class EngineTicker {

	private static final String BEAN_NAME = "lockEngineTicker";

	// The class is optional.
	private static final String MANUAL_TICKER = "io.distributedlock.test.ManualTicker";

	private EngineTicker() {
	}

	static Ticker find(BeanFactory beanFactory) {
		if (beanFactory.containsBean(BEAN_NAME)) {
			return beanFactory.getBean(BEAN_NAME, Ticker.class);
		}
		boolean manual = beanFactory.getBeanProvider(Ticker.class)
			.stream()
			.anyMatch((ticker) -> ticker.getClass().getName().equals(MANUAL_TICKER));
		Assert.state(!manual, "The ManualTicker bean has no effect, because it can advance only the clock of the"
				+ " in-memory store. Set distributed-lock.store=memory, or remove the bean.");
		return Ticker.SYSTEM;
	}

}
