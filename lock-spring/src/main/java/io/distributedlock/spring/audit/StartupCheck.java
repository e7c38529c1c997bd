package io.distributedlock.spring.audit;

import java.util.stream.Stream;

/**
 * A check of an application's annotations or setup. The audit runs all beans of this
 * type, and reports their findings together.
 */
@FunctionalInterface
public interface StartupCheck {

	Stream<Finding> check(Application application);

	/**
	 * Checks a bean that is created after startup.
	 * @param added the part of the application that consists of this bean
	 */
	default Stream<Finding> checkLater(Application added) {
		return Stream.empty();
	}

}
