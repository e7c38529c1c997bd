/**
 * The examples of the README, in each language, compiled and run as they stand there.
 */
package io.distributedlock.application.readme;
