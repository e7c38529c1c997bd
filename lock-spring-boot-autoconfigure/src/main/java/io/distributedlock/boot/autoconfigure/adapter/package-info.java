/**
 * Orders the adapters among other auto-configurations. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.adapter;

import org.jspecify.annotations.NullMarked;
