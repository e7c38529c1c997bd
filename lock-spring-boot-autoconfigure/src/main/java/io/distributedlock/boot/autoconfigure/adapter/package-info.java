/**
 * The lock names of the adapters, and the choice between an adapter and another starter's
 * bean. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.adapter;

import org.jspecify.annotations.NullMarked;
