/**
 * Leader election, which runs background work on one instance of an application.
 */
@NullMarked
package io.distributedlock.spring.leader;

import org.jspecify.annotations.NullMarked;
