/**
 * The rules of the startup audit for names and keys that are valid but probably mistakes,
 * and their suggested corrections. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.lint;

import org.jspecify.annotations.NullMarked;
