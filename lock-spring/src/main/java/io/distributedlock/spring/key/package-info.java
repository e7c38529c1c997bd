/**
 * Beans with which an application takes part in the creation of lock keys.
 */
@NullMarked
package io.distributedlock.spring.key;

import org.jspecify.annotations.NullMarked;
