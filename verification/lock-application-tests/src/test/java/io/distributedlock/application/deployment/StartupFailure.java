package io.distributedlock.application.deployment;

import java.util.concurrent.CompletableFuture;

import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Blocks a startup after the beans have started, and fails it when the test triggers it.
 * Spring only destroys a context whose refresh fails, but closes it after a later
 * failure.
 */
final class StartupFailure implements ApplicationListener<ApplicationEvent> {

	static final String MESSAGE = "The test fails this startup";

	private final boolean duringRefresh;

	private final CompletableFuture<Boolean> triggered = new CompletableFuture<>();

	private volatile boolean imminent;

	StartupFailure(boolean duringRefresh) {
		this.duringRefresh = duringRefresh;
	}

	@Override
	public void onApplicationEvent(ApplicationEvent event) {
		if (event instanceof ApplicationStartedEvent) {
			fail();
		}
		// The server starts late, so a listener that is added now follows the listener
		// that schedules the tasks.
		if (this.duringRefresh && event instanceof WebServerInitializedEvent initialized) {
			((ConfigurableApplicationContext) initialized.getApplicationContext()).addApplicationListener((later) -> {
				if (later instanceof ContextRefreshedEvent) {
					fail();
				}
			});
		}
	}

	private void fail() {
		this.imminent = true;
		this.triggered.join();
		throw new IllegalStateException(MESSAGE);
	}

	boolean isImminent() {
		return this.imminent;
	}

	void trigger() {
		this.triggered.complete(true);
	}

	@Override
	public String toString() {
		return this.duringRefresh ? "during the refresh" : "after the refresh";
	}

}
