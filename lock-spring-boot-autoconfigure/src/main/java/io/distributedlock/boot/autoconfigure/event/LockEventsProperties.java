package io.distributedlock.boot.autoconfigure.event;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the application events.
 *
 * @param publish When to publish application events about locks.
 */
@ConfigurationProperties("distributed-lock.events")
public record LockEventsProperties(@DefaultValue("when-listened") Publish publish) {

	/**
	 * When to publish.
	 */
	public enum Publish {

		/**
		 * Publish the event types that have a listener when the application has started.
		 * Events for lost leases are always published.
		 */
		WHEN_LISTENED,

		/** Publish all events. Use this mode if listeners are added at runtime. */
		ALWAYS,

		/** Do not publish events. */
		NEVER

	}

}
