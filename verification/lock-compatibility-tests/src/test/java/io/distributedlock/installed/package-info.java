/**
 * Applications that Maven builds from the installed artifacts, as it does for users.
 */
package io.distributedlock.installed;
