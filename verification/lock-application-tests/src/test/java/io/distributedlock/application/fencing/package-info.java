/**
 * The recipe of docs/fencing.md, as it stands there, and what it is to withstand.
 */
package io.distributedlock.application.fencing;
