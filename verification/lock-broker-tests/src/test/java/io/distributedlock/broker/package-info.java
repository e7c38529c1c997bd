/**
 * Runs the code of the listener recipes on real brokers.
 */
package io.distributedlock.broker;
