package io.distributedlock.testsupport;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * Stands for the listener annotation of a messaging library, because it is in another
 * artifact than the tests that use it.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface QueueListener {

}
