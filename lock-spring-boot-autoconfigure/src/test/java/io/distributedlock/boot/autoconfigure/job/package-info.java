/**
 * Tests of cron jobs that run once per trigger. They also run on Spring Boot 3.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.job;

import org.jspecify.annotations.NullMarked;
