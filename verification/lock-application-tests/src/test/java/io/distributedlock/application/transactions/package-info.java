/**
 * Locks inside and around the transactions of several managers, on PostgreSQL.
 */
package io.distributedlock.application.transactions;
