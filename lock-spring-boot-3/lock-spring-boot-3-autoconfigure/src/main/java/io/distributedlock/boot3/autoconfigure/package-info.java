/**
 * What is different on Spring Boot 3: health, meters of caches and Spring Integration.
 * Everything else comes from {@code lock-spring-boot-autoconfigure}, whose classes work
 * on both. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot3.autoconfigure;

import org.jspecify.annotations.NullMarked;
