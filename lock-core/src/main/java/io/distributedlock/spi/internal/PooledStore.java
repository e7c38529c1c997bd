package io.distributedlock.spi.internal;

/**
 * A store that borrows its connections from a pool, which the application may also use.
 */
public interface PooledStore {

	SharedPool pool();

}
