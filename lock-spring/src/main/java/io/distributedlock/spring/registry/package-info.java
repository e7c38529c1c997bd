/**
 * What lock registries for all versions of Spring Integration have in common. Internal:
 * not for applications.
 */
@NullMarked
package io.distributedlock.spring.registry;

import org.jspecify.annotations.NullMarked;
