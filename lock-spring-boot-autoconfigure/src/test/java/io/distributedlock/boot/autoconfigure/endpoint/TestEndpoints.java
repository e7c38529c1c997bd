package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.List;

import io.distributedlock.LockInspector;

import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Creates endpoints without an application context.
 */
public final class TestEndpoints {

	private TestEndpoints() {
	}

	public static LocksEndpoint create(LockInspector inspector, String instance, List<SanitizingFunction> functions,
			ApplicationEventPublisher publisher) {
		return new LocksEndpoint(inspector, instance, functions, publisher, null, null, new RecentRejections(),
				List::of);
	}

}
