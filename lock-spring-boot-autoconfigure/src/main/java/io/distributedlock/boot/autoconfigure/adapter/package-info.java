/**
 * Internal. The check that an application has chosen between an adapter and the bean of
 * another starter.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.adapter;

import org.jspecify.annotations.NullMarked;
