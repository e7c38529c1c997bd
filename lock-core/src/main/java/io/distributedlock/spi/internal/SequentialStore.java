package io.distributedlock.spi.internal;

/**
 * A store that sends the commands for the permits of one key one at a time. Further
 * concurrent requests would only wait in the client, and delay the commands behind them.
 */
public interface SequentialStore {

}
