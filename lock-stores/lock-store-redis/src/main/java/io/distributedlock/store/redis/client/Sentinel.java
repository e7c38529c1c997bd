package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * The connections to one Sentinel. One thread uses them. They are opened on demand, and
 * opened again after a failure. Errors are thrown as the client reports them.
 */
public interface Sentinel {

	/**
	 * Returns the host and port, for messages.
	 */
	String address();

	/**
	 * Runs {@code SENTINEL MASTER}.
	 */
	Map<String, String> describe(String primaryName);

	/**
	 * Runs {@code SENTINEL GET-MASTER-ADDR-BY-NAME}.
	 * @return the host and the port; null or empty if the name is unknown
	 */
	@Nullable List<String> locate(String primaryName);

	/**
	 * Subscribes unless the subscription is open, without blocking.
	 */
	void subscribe(byte[][] channels, RedisTransport.Subscriber subscriber);

	/**
	 * The Sentinels that the application's connection factory lists.
	 *
	 * @param primaryName the name under which they monitor the primary
	 * @param members the Sentinels
	 * @param closer closes all their connections
	 */
	record Group(String primaryName, List<? extends Sentinel> members, Runnable closer) {
	}

}
