/**
 * Applications with JPA, which remembers what it has read before a lock.
 */
package io.distributedlock.application.jpa;
