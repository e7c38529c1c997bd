/**
 * Tests of double-submit protection over HTTP.
 */
package io.distributedlock.boot.autoconfigure.submit;
