package io.distributedlock.boot.autoconfigure.job.archive;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/**
 * The main class of a second application, which differs only in its package.
 */
@EnableAutoConfiguration
public class ArchiveApplication {

}
