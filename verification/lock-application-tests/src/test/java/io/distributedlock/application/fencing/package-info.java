/**
 * The recipe of docs/reference/fencing.md, as it stands there, and what it is to
 * withstand.
 */
package io.distributedlock.application.fencing;
