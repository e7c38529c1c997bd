/**
 * Tests of the database store on the application's connection pool.
 */
@org.jspecify.annotations.NullMarked
package io.distributedlock.application.sharedpool;
