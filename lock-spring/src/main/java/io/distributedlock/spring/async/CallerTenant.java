package io.distributedlock.spring.async;

import java.util.Objects;

import io.distributedlock.LockTenantResolver;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * The tenant of the thread that starts an asynchronous call. The locked code runs on
 * another thread, where a tenant filter would use whichever tenant that thread has.
 */
public final class CallerTenant {

	private static final CallerTenant NO_RESOLVER = new CallerTenant(null, null, null);

	private final @Nullable LockTenantResolver resolver;

	private final @Nullable String tenant;

	private final @Nullable RuntimeException failure;

	private CallerTenant(@Nullable LockTenantResolver resolver, @Nullable String tenant,
			@Nullable RuntimeException failure) {
		this.resolver = resolver;
		this.tenant = tenant;
		this.failure = failure;
	}

	/**
	 * Reads the tenant of the current thread.
	 */
	public static CallerTenant capture(@Nullable LockTenantResolver resolver) {
		if (resolver == null) {
			return NO_RESOLVER;
		}
		try {
			return new CallerTenant(resolver, resolver.currentTenant(), null);
		}
		catch (RuntimeException ex) {
			// Many resolvers throw outside a request, and a global lock needs no tenant.
			return new CallerTenant(resolver, null, ex);
		}
	}

	/**
	 * Returns the result of the resolver, or throws its exception.
	 */
	public @Nullable String resolve() {
		if (this.failure != null) {
			throw this.failure;
		}
		return this.tenant;
	}

	public boolean hasResolver() {
		return this.resolver != null;
	}

	public boolean isPresent() {
		return value() != null;
	}

	/**
	 * Checks that the current thread has the same tenant as the caller, or that both have
	 * none.
	 * @param code describes the code that is about to run
	 * @param propagation how the application passes the tenant to that code
	 * @throws IllegalStateException if the tenants differ
	 */
	public void requireOnCurrentThread(String code, Propagation propagation) {
		CallerTenant current = capture(this.resolver);
		if (!Objects.equals(value(), current.value())) {
			throw new IllegalStateException(code + " was not run, because its caller has " + describe()
					+ ", but the LockTenantResolver finds " + current.describe() + " on the thread '"
					+ Printable.of(Thread.currentThread().getName()) + "', which would run it. " + propagation.remedy);
		}
	}

	private @Nullable String value() {
		return (this.tenant != null && !this.tenant.isBlank()) ? this.tenant : null;
	}

	private String describe() {
		String value = value();
		return (value != null) ? "the tenant '" + Printable.of(value) + "'" : "no tenant";
	}

	/**
	 * The mechanisms that pass a thread-local value to another thread.
	 */
	public enum Propagation {

		/** For methods that return a future. */
		TASK_DECORATOR("Copy the tenant in the TaskDecorator bean lockTaskDecorator, and restore the previous value"
				+ " afterwards. For a ThreadLocal<String> TENANT, write: " + Propagation.DECORATOR),

		/** For reactive types. */
		REACTOR("Add io.micrometer:context-propagation, call Hooks.enableAutomaticContextPropagation() at startup, and register"
				+ " the tenant's ThreadLocal with ContextRegistry.getInstance().registerThreadLocalAccessor(\"tenant\","
				+ " TENANT). If your code subscribes to the result, call contextCapture() on it first."
				+ " If the subscriber sets the tenant with contextWrite, call the method inside Mono.defer or Flux.defer."),

		/** For suspend functions and flows. */
		COROUTINE("Add the tenant's ThreadLocal to the context of the coroutine that calls the function or collects"
				+ " the flow, as in withContext(TENANT.asContextElement()) { ... }.");

		/**
		 * The source code of a bean that copies a thread-local value. With a second
		 * default candidate, the executors of Spring Boot 3 would apply no decorator at
		 * all.
		 */
		public static final String DECORATOR = "@Bean(defaultCandidate = false) TaskDecorator lockTaskDecorator() {"
				+ " return (task) -> {"
				+ " String tenant = TENANT.get(); return () -> { String previous = TENANT.get(); TENANT.set(tenant);"
				+ " try { task.run(); } finally { TENANT.set(previous); } }; }; }";

		private final String remedy;

		Propagation(String remedy) {
			this.remedy = remedy;
		}

	}

}
