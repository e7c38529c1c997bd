/**
 * Entities as lock keys.
 */
package io.distributedlock.application.entities;
