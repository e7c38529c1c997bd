/**
 * Other people's aspects on locked methods.
 */
package io.distributedlock.application.aspects;
