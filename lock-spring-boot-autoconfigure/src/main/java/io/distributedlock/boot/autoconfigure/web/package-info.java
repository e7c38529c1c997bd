/**
 * Auto-configuration of HTTP responses for lock exceptions, in Spring MVC and WebFlux,
 * and of the filter that separates servlet requests.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.web;

import org.jspecify.annotations.NullMarked;
