package io.distributedlock.sample.proof;

import java.io.IOException;
import java.io.OutputStream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Stops the {@link SecondInstance} when the first instance has exited. Standard input is
 * a pipe from the first instance, and the operating system closes that pipe even after
 * SIGKILL. The shutdown is orderly, so it also stops the embedded servers.
 */
@Component
@ConditionalOnBooleanProperty(ParentWatcher.PROPERTY)
class ParentWatcher {

	static final String PROPERTY = "seckill.stop-with-parent";

	private static final Logger logger = LoggerFactory.getLogger(ParentWatcher.class);

	@EventListener(ApplicationReadyEvent.class)
	void start() {
		Thread.ofPlatform().daemon().name("parent-watcher").start(this::exitAtEndOfInput);
	}

	private void exitAtEndOfInput() {
		try {
			System.in.transferTo(OutputStream.nullOutputStream());
		}
		catch (IOException ex) {
			logger.debug("Could not read standard input", ex);
		}
		logger.info("Shutting down because the first instance has stopped");
		System.exit(0);
	}

}
