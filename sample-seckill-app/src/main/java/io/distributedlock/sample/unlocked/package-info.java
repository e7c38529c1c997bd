/**
 * The same systems without locks or without the fence, to show what each is good for.
 * Nothing to copy.
 */
@NullMarked
package io.distributedlock.sample.unlocked;

import org.jspecify.annotations.NullMarked;
