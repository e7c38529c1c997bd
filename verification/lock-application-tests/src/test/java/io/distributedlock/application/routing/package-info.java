/**
 * Applications whose data source selects one of several databases.
 */
package io.distributedlock.application.routing;
