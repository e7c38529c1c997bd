/**
 * Applications as people write them, over real servers.
 */
package io.distributedlock.application;
