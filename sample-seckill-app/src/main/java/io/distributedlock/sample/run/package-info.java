/**
 * Admits one run at a time, which is a scenario or a load test.
 */
@NullMarked
package io.distributedlock.sample.run;

import org.jspecify.annotations.NullMarked;
