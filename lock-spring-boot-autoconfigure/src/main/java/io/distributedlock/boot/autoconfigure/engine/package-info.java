/**
 * What the engine needs in an application: a store to choose, an end after the beans that
 * use it, and a stand-in behind mocks. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.engine;

import org.jspecify.annotations.NullMarked;
