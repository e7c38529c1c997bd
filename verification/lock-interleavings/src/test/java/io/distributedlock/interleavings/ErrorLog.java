package io.distributedlock.interleavings;

import org.slf4j.ILoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOP_FallbackServiceProvider;

/**
 * Fails the schedule when the engine logs an error or an unexpected exception. The engine
 * catches what its background threads throw, so Fray would not see it.
 */
public final class ErrorLog extends NOP_FallbackServiceProvider {

	static World world;

	@Override
	public ILoggerFactory getLoggerFactory() {
		return (name) -> new FailingLogger();
	}

	@SuppressWarnings("serial")
	private static final class FailingLogger extends LegacyAbstractLogger {

		@Override
		protected void handleNormalizedLoggingCall(Level level, Marker marker, String pattern, Object[] arguments,
				Throwable thrown) {
			if (level == Level.ERROR
					|| (thrown != null && !thrown.getClass().getName().startsWith("io.distributedlock"))) {
				world.fail(
						new AssertionError("Logged: " + MessageFormatter.basicArrayFormat(pattern, arguments), thrown));
			}
		}

		@Override
		protected String getFullyQualifiedCallerName() {
			return null;
		}

		@Override
		public boolean isTraceEnabled() {
			return false;
		}

		@Override
		public boolean isDebugEnabled() {
			return false;
		}

		@Override
		public boolean isInfoEnabled() {
			return false;
		}

		@Override
		public boolean isWarnEnabled() {
			return true;
		}

		@Override
		public boolean isErrorEnabled() {
			return true;
		}

	}

}
