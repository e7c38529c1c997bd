/**
 * The reload of entities, for each combination of a mapping and a state.
 */
package io.distributedlock.application.reload;
