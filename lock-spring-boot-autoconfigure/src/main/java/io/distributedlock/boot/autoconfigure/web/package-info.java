/**
 * Auto-configuration of HTTP responses for lock exceptions, in Spring MVC and WebFlux.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.web;

import org.jspecify.annotations.NullMarked;
