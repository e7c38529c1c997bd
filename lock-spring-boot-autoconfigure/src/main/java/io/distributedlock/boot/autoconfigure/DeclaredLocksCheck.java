package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.adapter.AdapterLockName;
import io.distributedlock.boot.autoconfigure.engine.KnownStore;
import io.distributedlock.boot.autoconfigure.monitoring.Elections;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.hook.Internals;
import io.distributedlock.policy.TtlDivisors;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.Order;

/**
 * Compares what is annotated with what is configured, when all beans are there. What
 * cannot work is an error, what looks like a mistake a warning.
 *
 * @param properties the configuration
 * @param inspector provides the names of the stores
 * @param locks validates the settings of a lock
 * @param beanFactory the bean factory
 */
@Order(0) // Other checks examine the engine that this one creates.
record DeclaredLocksCheck(DistributedLockProperties properties, ObjectProvider<LockInspector> inspector,
		ObjectProvider<LockTemplate> locks, ConfigurableListableBeanFactory beanFactory) implements StartupCheck {

	private static final Logger logger = LoggerFactory.getLogger(DeclaredLocksCheck.class);

	private static final Duration DEFAULT_COMMAND_TIMEOUT = Duration.ofSeconds(1);

	@Override
	public Stream<Finding> check(Application application) {
		Stream<Finding> ofProperties = stores().stream().flatMap(this::checkConfiguredStores);
		logDoubts(application.operations().toList());
		return Stream.concat(ofProperties, checkLater(application));
	}

	@Override
	public Stream<Finding> checkLater(Application added) {
		Optional<List<String>> stores = stores();
		return added.operations()
			.flatMap((lock) -> stores.flatMap((names) -> checkStore(lock, names)).or(() -> checkTtl(lock)).stream());
	}

	// Creates the engine, so that an unreachable store is found at startup.
	private Optional<List<String>> stores() {
		return Optional.ofNullable(this.properties.enabled() ? this.inspector.getIfAvailable() : null)
			.map(LockInspector::stores);
	}

	private void logDoubts(List<LockOperation> locks) {
		if (!isInChildContext()) {
			warnOfUnusedEntries(locks,
					this.beanFactory.getBeanProvider(AdapterLockName.class)
						.stream()
						.map(AdapterLockName::value)
						.toList());
		}
		if (!this.properties.enabled()) {
			if (!locks.isEmpty()) {
				logger.warn("distributed-lock.enabled is false, so {} methods with"
						+ " @DistributedLock run WITHOUT their lock, even among the threads of this instance. For a single"
						+ " instance without a lock server, set distributed-lock.store=memory instead.", locks.size());
			}
			return;
		}
		warnOfShortTtls(locks);
	}

	// There, what is configured may be for the parent, which has looked at it already.
	private boolean isInChildContext() {
		return this.beanFactory.getParentBeanFactory() instanceof ListableBeanFactory parent
				&& parent.getBeanNamesForType(DeclaredLocksCheck.class, true, false).length > 0;
	}

	private void warnOfUnusedEntries(List<LockOperation> locks, List<String> adapters) {
		Set<String> names = locks.stream().map(LockOperation::name).collect(Collectors.toCollection(TreeSet::new));
		names.addAll(adapters);
		// Also creates lazy elections, which Spring is about to start anyway.
		this.beanFactory.getBeansOfType(LeaderElection.class, false, false);
		names.addAll(Elections.lockNames(this.beanFactory));
		for (String entry : new TreeSet<>(this.properties.locks().keySet())) {
			if (names.stream().noneMatch((name) -> LockNames.matches(name, entry))) {
				logger.warn(
						"distributed-lock.locks.{} does not match the name of any"
								+ " @DistributedLock.{} Ignore this warning if the lock is only"
								+ " acquired through LockTemplate.",
						Printable.of(LockNames.decoded(entry)), Printable.of(hint(entry, locks, names)));
			}
			else {
				warnOfSimilarNames(entry, names.stream().filter((name) -> LockNames.matches(name, entry)).toList());
			}
		}
	}

	private void warnOfSimilarNames(String entry, List<String> names) {
		List<String> users = names.stream()
			.filter((name) -> this.properties.entryFor(name).orElseThrow().equals(this.properties.locks().get(entry)))
			.toList();
		if (users.isEmpty()) {
			logger.warn(
					"Lock '{}' does not use all settings in {}, because another entry also names it. Write all of them as {}.",
					Printable.of(names.get(0)), LockNames.property(entry, "*"), LockNames.property(names.get(0), "*"));
		}
		else if (users.size() > 1) {
			logger.warn(
					"The settings in {} apply to the locks {}, whose names differ only in case or punctuation. To"
							+ " configure them separately, write each name in brackets.",
					LockNames.property(entry, "*"), Printable.of(users.toString()));
		}
	}

	private static String hint(String entry, List<LockOperation> locks, Set<String> names) {
		for (LockOperation lock : locks) {
			String method = lock.declaredKey().site().targetClass().getSimpleName() + "." + lock.method().getName();
			if (LockNames.matches(method, entry)) {
				return " The method " + method + " uses the lock name '" + lock.name() + "'.";
			}
		}
		return LockNames.nearest(entry, names).map((name) -> " Did you mean '" + name + "'?").orElse("");
	}

	private Stream<Finding> checkConfiguredStores(List<String> stores) {
		return this.properties.locks()
			.entrySet()
			.stream()
			.filter((entry) -> isMissing(entry.getValue().store(), stores))
			.map((entry) -> {
				String property = LockNames.property(entry.getKey(), "store");
				String store = entry.getValue().store();
				return Finding.setup(property, property + " is '" + store + "', but there is no such lock store.",
						useOneOf(stores, store));
			});
	}

	private Optional<Finding> checkStore(LockOperation lock, List<String> stores) {
		String store = lock.settings().store();
		if (isMissing(store, stores)) {
			String perCall = !String.valueOf(store).contains("#") ? "" : " The attribute does not support SpEL."
					+ " To choose the store for each call, use LockTemplate with LockRequest.withStore.";
			return Optional.of(Finding.error(lock.location(), "there is no store '" + store + "'.",
					useOneOf(stores, store) + perCall));
		}
		// Not every store can share a lock or keep strict order.
		try {
			this.locks.getObject()
				.check(Internals.ACCESS
					.asDeclared(LockRequest.of(LockKey.of(lock.name()), lock.settings()).withMode(lock.mode())));
			return Optional.empty();
		}
		catch (IllegalArgumentException ex) {
			return Optional.of(new Finding(lock.location(), "its lock cannot be acquired with the declared settings.",
					String.valueOf(ex.getMessage()), Finding.Kind.ANNOTATION, ex));
		}
	}

	private static boolean isMissing(@Nullable String store, List<String> stores) {
		return store != null && stores.stream().noneMatch(store::equalsIgnoreCase);
	}

	private static String useOneOf(List<String> stores, @Nullable String store) {
		return "Use one of " + stores + ", or remove the store setting."
				+ KnownStore.needs(store).map((needs) -> " " + needs).orElse("");
	}

	// Properties cause these warnings, so they are not findings about an annotation.
	private void warnOfShortTtls(List<LockOperation> locks) {
		Duration timeout = this.properties.commandTimeout();
		if (isShort(this.properties.ttl(), timeout)) {
			warn(shortTtl("", "distributed-lock.ttl", this.properties.ttl()));
		}
		for (LockOperation lock : locks) {
			Duration ttl = lock.settings().ttl();
			if (ttl != null && !ttl.equals(this.properties.ttl()) && isShort(ttl, timeout)
					&& !isShortByAnnotation(lock, ttl)) {
				warn(shortTtl("", "The ttl of lock '" + Printable.of(lock.name()) + "' on " + lock.location(), ttl));
			}
		}
	}

	private static void warn(Finding finding) {
		logger.warn("{} {}", finding.problem(), finding.action());
	}

	private Optional<Finding> checkTtl(LockOperation lock) {
		Duration ttl = lock.settings().ttl();
		if (ttl == null || !this.properties.enabled() || !isShortByAnnotation(lock, ttl)) {
			return Optional.empty();
		}
		return Optional.of(shortTtl(lock.location(), "the ttl of lock '" + Printable.of(lock.name()) + "'", ttl));
	}

	private boolean isShortByAnnotation(LockOperation lock, Duration ttl) {
		return isShort(ttl, DEFAULT_COMMAND_TIMEOUT) && isShort(ttl, this.properties.commandTimeout())
				&& !ttl.equals(this.properties.ttl())
				&& this.properties.entryFor(lock.name()).map(DistributedLockProperties.Lock::ttl).isEmpty();
	}

	private static boolean isShort(Duration ttl, Duration commandTimeout) {
		return ttl.compareTo(commandTimeout.multipliedBy(TtlDivisors.WARNING)) < 0;
	}

	private Finding shortTtl(String location, String what, Duration ttl) {
		Duration timeout = this.properties.commandTimeout();
		long limit = ttl.dividedBy(TtlDivisors.COMMAND_TIMEOUT).toMillis();
		return Finding.warning(location,
				what + " is " + ttl.toMillis() + "ms, which is shorter than three command timeouts ("
						+ timeout.multipliedBy(TtlDivisors.WARNING).toMillis() + "ms). A command is limited to a sixth"
						+ " of the ttl, in this case " + limit + "ms instead of " + timeout.toMillis()
						+ "ms. The lock is lost if the store responds more slowly.",
				"Increase the ttl, which only delays recovery after an instance fails. Alternatively, if the store is"
						+ " always that fast, reduce distributed-lock.command-timeout to " + limit + "ms.");
	}

}
