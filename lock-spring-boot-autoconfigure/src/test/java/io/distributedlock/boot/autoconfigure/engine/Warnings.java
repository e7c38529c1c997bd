package io.distributedlock.boot.autoconfigure.engine;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import org.slf4j.LoggerFactory;

/**
 * Records the warnings and errors of all loggers until it is closed.
 */
final class Warnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {

	private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

	private final List<String> messages = new CopyOnWriteArrayList<>();

	Warnings() {
		start();
		this.root.addAppender(this);
	}

	@Override
	protected void append(ILoggingEvent event) {
		if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
			this.messages.add(event.getLoggerName() + ": " + event.getFormattedMessage());
		}
	}

	List<String> messages() {
		return this.messages;
	}

	@Override
	public void close() {
		this.root.detachAppender(this);
	}

}
