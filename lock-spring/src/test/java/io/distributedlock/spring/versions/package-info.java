/**
 * Tests that run on each supported version of Spring Boot.
 */
@NullMarked
package io.distributedlock.spring.versions;

import org.jspecify.annotations.NullMarked;
