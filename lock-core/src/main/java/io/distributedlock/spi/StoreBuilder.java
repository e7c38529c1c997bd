package io.distributedlock.spi;

import java.time.Duration;

import io.distributedlock.spi.options.StoreOptions;

/**
 * A base class for the builder of a store that has all common options.
 *
 * @param <B> the type of the subclass
 */
public abstract class StoreBuilder<B extends StoreBuilder<B>> {

	private StoreOptions options = StoreOptions.defaults();

	protected StoreBuilder() {
	}

	/**
	 * Sets the name of this instance, which must be unique among the running instances.
	 * @param instanceId letters, digits, dots, hyphens and underscores; by default, the
	 * host, the process and a random part
	 * @return this builder
	 */
	public B instanceId(String instanceId) {
		return with(this.options.withInstanceId(instanceId));
	}

	/**
	 * Sets how long a released lock is reserved for the next waiting instance.
	 * @param reservation the time, 1 s by default
	 * @return this builder
	 */
	public B reservation(Duration reservation) {
		return with(this.options.withReservation(reservation));
	}

	/**
	 * Sets how long a waiting instance that has stopped polling keeps its place.
	 * @param queueEntryTtl the time, three polls or 1.2 s by default
	 * @return this builder
	 */
	public B queueEntryTtl(Duration queueEntryTtl) {
		return with(this.options.withQueueEntryTtl(queueEntryTtl));
	}

	/**
	 * Sets the timeout of commands that do not specify one.
	 * @param commandTimeout the time, 1 s by default
	 * @return this builder
	 */
	public B commandTimeout(Duration commandTimeout) {
		return with(this.options.withCommandTimeout(commandTimeout));
	}

	protected final StoreOptions options() {
		return this.options;
	}

	@SuppressWarnings("unchecked")
	private B with(StoreOptions options) {
		this.options = options;
		return (B) this;
	}

}
