/**
 * Compiles and runs the Java examples of the README, the getting-started guide and the
 * recipes. Each Java block needs a test method with {@link Example @Example}.
 */
package io.distributedlock.application.examples;
