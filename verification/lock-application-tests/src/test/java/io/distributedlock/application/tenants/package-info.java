/**
 * An application with Hibernate's multi-tenancy.
 */
package io.distributedlock.application.tenants;
