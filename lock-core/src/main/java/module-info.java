/**
 * Distributed locks: the API that applications call, the SPI that stores implement, and the engine between them.
 */
@org.jspecify.annotations.NullMarked
module io.distributedlock.core {

	requires org.slf4j;
	requires static transitive org.jspecify;

	exports io.distributedlock;
	exports io.distributedlock.engine;
	exports io.distributedlock.spi;
	exports io.distributedlock.spi.support;
	// Internal, but used by the stores and the Spring integration.
	exports io.distributedlock.concurrent;
	exports io.distributedlock.datasource;
	exports io.distributedlock.hook;
	exports io.distributedlock.job;
	exports io.distributedlock.policy;
	exports io.distributedlock.spi.internal;
	exports io.distributedlock.spi.options;
	exports io.distributedlock.text;

}
