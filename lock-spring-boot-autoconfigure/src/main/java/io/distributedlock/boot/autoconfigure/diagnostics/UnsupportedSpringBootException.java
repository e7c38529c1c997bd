package io.distributedlock.boot.autoconfigure.diagnostics;

/**
 * The library, or this starter of it, does not work on the Spring Boot that is there.
 */
final class UnsupportedSpringBootException extends AbstractLockStoreSetupException {

	private static final long serialVersionUID = 1L;

	private final String action;

	UnsupportedSpringBootException(String version, String action) {
		super("The io.distributedlock artifacts on the classpath are not compatible with Spring Boot " + version + ".",
				null);
		this.action = action;
	}

	@Override
	protected String description() {
		return String.valueOf(getMessage());
	}

	@Override
	protected String action() {
		return this.action;
	}

}
