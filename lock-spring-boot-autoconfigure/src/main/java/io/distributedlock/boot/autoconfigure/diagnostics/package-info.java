/**
 * The failure analyzers that explain why an application did not start, and the check of
 * the Spring Boot version. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.diagnostics;

import org.jspecify.annotations.NullMarked;
