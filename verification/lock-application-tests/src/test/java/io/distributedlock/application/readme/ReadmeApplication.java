package io.distributedlock.application.readme;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/**
 * The application around the example.
 */
@SpringBootApplication
class ReadmeApplication {

}
