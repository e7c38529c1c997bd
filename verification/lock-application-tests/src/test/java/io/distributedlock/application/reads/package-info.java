/**
 * Entities of many shapes that a thread has read before it got a lock.
 */
package io.distributedlock.application.reads;
