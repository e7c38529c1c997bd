/**
 * Tests of the Kafka support that need no broker. They also run on the oldest supported
 * version of Spring Boot.
 */
package io.distributedlock.boot.autoconfigure.kafka;
