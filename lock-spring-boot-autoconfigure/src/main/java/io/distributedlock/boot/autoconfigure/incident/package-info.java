/**
 * Reports of holders that hang, and of locks that were lost under running work. Internal:
 * not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.incident;

import org.jspecify.annotations.NullMarked;
