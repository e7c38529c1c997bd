/**
 * Generated deployments and outages. {@code Deployment} applies each {@code Event} to
 * real application contexts while their {@code Work} is running. {@code Ledger} detects
 * overlapping work, and {@code Ticks} detects repeated and lost runs of jobs.
 */
@org.jspecify.annotations.NullMarked
package io.distributedlock.application.deployment;
