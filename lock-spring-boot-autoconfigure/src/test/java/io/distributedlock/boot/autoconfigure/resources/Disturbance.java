package io.distributedlock.boot.autoconfigure.resources;

import java.time.Duration;

import io.distributedlock.boot.autoconfigure.resources.MeasuredApplication.Command;

/**
 * An event that the test repeats.
 */
enum Disturbance {

	REFUSED_CONNECTION {
		@Override
		void repeat(ApplicationProcess application, Servers servers) throws InterruptedException {
			outage(application, servers, servers.proxy()::refuseConnections, servers.proxy()::restore);
		}
	},

	FROZEN_SERVER {
		@Override
		void repeat(ApplicationProcess application, Servers servers) throws InterruptedException {
			outage(application, servers, servers.server().freeze(), servers.server().thaw());
		}
	},

	RESTART {
		@Override
		void repeat(ApplicationProcess application, Servers servers) throws InterruptedException {
			outage(application, servers, servers.server().kill(), servers.server().restart());
		}
	},

	/**
	 * A repetition is a failed startup, or one retry of a store that can start without
	 * its server.
	 */
	START_WITHOUT_SERVER {
		@Override
		void prepare(ApplicationProcess application, Servers servers) {
			servers.proxy().refuseConnections();
		}

		@Override
		void repeat(ApplicationProcess application, Servers servers) throws InterruptedException {
			if (application.attempt(Command.OPEN)) {
				application.attempt(Command.LOCK);
				Thread.sleep(STARTUP_RETRY.toMillis());
			}
		}
	},

	STOP_AND_START {
		@Override
		void repeat(ApplicationProcess application, Servers servers) throws InterruptedException {
			outage(application, servers, () -> application.repeatUntilSuccessful(Command.STOP),
					() -> application.repeatUntilSuccessful(Command.START));
		}
	};

	private static final Duration STARTUP_RETRY = Duration.ofSeconds(1);

	/** Longer outages also reach the expiry of locks and sessions. */
	private static final long OUTAGE_MILLIS = Long.getLong("lock.test.outage-millis", 0);

	void prepare(ApplicationProcess application, Servers servers) {
		useLocks(application, servers);
	}

	abstract void repeat(ApplicationProcess application, Servers servers) throws InterruptedException;

	/**
	 * Waits until the application runs and locks work.
	 */
	static void useLocks(ApplicationProcess application, Servers servers) {
		servers.proxy().restore();
		application.repeatUntilSuccessful(Command.OPEN);
		application.repeatUntilSuccessful(Command.LOCK);
		application.repeatUntilSuccessful(Command.CONTEND);
	}

	private static void outage(ApplicationProcess application, Servers servers, Runnable begin, Runnable end)
			throws InterruptedException {
		application.repeatUntilSuccessful(Command.HOLD);
		begin.run();
		try {
			application.attempt(Command.LOCK);
			Thread.sleep(OUTAGE_MILLIS);
			application.attempt(Command.RELEASE);
		}
		finally {
			end.run();
		}
		useLocks(application, servers);
	}

}
