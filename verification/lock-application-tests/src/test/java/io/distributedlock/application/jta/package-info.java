/**
 * Applications with a JTA transaction manager.
 */
package io.distributedlock.application.jta;
