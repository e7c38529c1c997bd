/**
 * The advisor: holds what is measured, what is set and what the store says against each
 * other. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.advisor;

import org.jspecify.annotations.NullMarked;
