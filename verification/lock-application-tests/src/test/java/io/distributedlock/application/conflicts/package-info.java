/**
 * Requests whose entities a reload could damage.
 */
package io.distributedlock.application.conflicts;
