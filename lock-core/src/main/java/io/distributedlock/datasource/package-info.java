/**
 * What the database store and the Spring integration know about pools, wrappers and
 * routers. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.datasource;

import org.jspecify.annotations.NullMarked;
