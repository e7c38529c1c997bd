/**
 * A door of the benchmarks into the package of the interceptor, whose parts are not
 * public.
 */
@NullMarked
package io.distributedlock.spring.aop;

import org.jspecify.annotations.NullMarked;
