/**
 * An application on Spring Boot 3.
 */
@NullMarked
package io.distributedlock.boot3;

import org.jspecify.annotations.NullMarked;
