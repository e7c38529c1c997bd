package io.distributedlock.boot.autoconfigure.spelling;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.spelling.PropertyTree.Unknown;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NativeDetector;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Finds properties of locks that nothing is bound to, which the binder ignores. A
 * misspelt {@code permits} would let any number of callers in without anybody noticing,
 * so start-up fails.
 * <p>
 * Environment variables, whose names can be read in several ways, are left to
 * {@link LockEnvironmentCheck}. What stands directly below {@code distributed-lock} and
 * resembles nothing may belong to somebody else, and is only warned of. Runs before any
 * bean is made, so that what follows from a misspelt name does not hide it.
 *
 * @param properties what the root is bound to
 */
public record LockPropertiesCheck(Class<?> properties) implements BeanFactoryPostProcessor {

	private static final Logger logger = LoggerFactory.getLogger(LockPropertiesCheck.class);

	private static final Pattern UNBRACKETED_ENTRY = Pattern.compile("(?is)[^.]+\\.locks\\.([^.\\[]+)(?:\\.(.+))?");

	/**
	 * What is bound below the root by classes of their own, in packages beside that of
	 * the root. They may need what an application does not have.
	 */
	private static final Map<String, String> OTHERS = Map.ofEntries(Map.entry("audit", "audit.LockAuditProperties"),
			Map.entry("cache", "cache.CacheLockProperties"), Map.entry("etcd", "etcd.EtcdLockProperties"),
			Map.entry("events", "event.LockEventsProperties"), Map.entry("health", "health.LockHealthProperties"),
			Map.entry("integration", "integration.IntegrationLockProperties"),
			Map.entry("jdbc", "jdbc.JdbcLockProperties"), Map.entry("metrics", "metrics.LockMetricsProperties"),
			Map.entry("problem-details", "web.LockProblemDetailsProperties"),
			Map.entry("redlock", "redlock.RedlockProperties"), Map.entry("shedlock", "shedlock.ShedLockProperties"),
			Map.entry("zookeeper", "zookeeper.ZooKeeperLockProperties"));

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		// Reflection on records would need hints for each of them in a native image.
		if (!NativeDetector.inNativeImage()) {
			check(beanFactory.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME,
					ConfigurableEnvironment.class), beanFactory);
		}
	}

	private void check(ConfigurableEnvironment environment, ConfigurableListableBeanFactory beanFactory) {
		PropertyTree known = known(this.properties);
		Map<ConfigurationPropertyName, String> errors = new LinkedHashMap<>();
		Suggestions suggestions = new Suggestions(known);
		LockPrefixCheck prefixes = new LockPrefixCheck(known, (name) -> belongsToOthers(name, beanFactory));
		for (ConfigurationPropertySource source : ConfigurationPropertySources.from(environment.getPropertySources())) {
			if (source instanceof IterableConfigurationPropertySource names) {
				prefixes.check(names).forEach((warning) -> logger.warn("{}", Printable.of(warning)));
				if (!(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
					for (ConfigurationPropertyName name : names.stream()
						.filter(LockEntries.ROOT::isAncestorOf)
						.toList()) {
						known.unknown(name, LockEntries.ROOT.getNumberOfElements())
							.filter((unknown) -> !belongsToOthers(name, beanFactory))
							.ifPresent((unknown) -> found(name, unknown, describe(name, unknown, names, suggestions),
									errors));
						warnOfValueOnGroup(name, source, known);
					}
					checkLockNames(source, environment, errors);
				}
			}
		}
		if (!errors.isEmpty()) {
			throw new LockStoreSetupException(
					errors.values().stream().map(Printable::of).collect(Collectors.joining(System.lineSeparator())),
					"Correct the names, or remove the properties. Unknown properties have no"
							+ " effect, so the locks would not behave as configured.");
		}
		new LockEnvironmentCheck(environment, known).check();
	}

	// An empty group in YAML has an empty value. A value may contain a password, so the
	// warning omits it.
	private static void warnOfValueOnGroup(ConfigurationPropertyName name, ConfigurationPropertySource source,
			PropertyTree known) {
		ConfigurationProperty property = source.getConfigurationProperty(name);
		List<String> members = known.members(name, LockEntries.ROOT.getNumberOfElements());
		if (!members.isEmpty() && property != null && !ObjectUtils.isEmpty(property.getValue())) {
			String toggle = members.contains("enabled")
					? " To enable or disable the feature, set '" + name + ".enabled'." : "";
			logger.warn("{}",
					Printable
						.of("The value of '" + name + "' has no effect, because this name is a group of properties."
								+ toggle + " The properties of the group are " + String.join(", ", members) + "."));
		}
	}

	/** Spring Boot ignores a value for an entry that also has settings. */
	private static boolean hasSettings(ConfigurationPropertyName entry, ConfigurableEnvironment environment) {
		for (ConfigurationPropertySource source : ConfigurationPropertySources.from(environment.getPropertySources())) {
			if (source.containsDescendantOf(entry) == ConfigurationPropertyState.PRESENT) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Finds lock names that are missing, or from which Spring Boot has removed characters
	 * because they are not in brackets.
	 */
	private static void checkLockNames(ConfigurationPropertySource source, ConfigurableEnvironment environment,
			Map<ConfigurationPropertyName, String> errors) {
		if (!(source.getUnderlyingSource() instanceof EnumerablePropertySource<?> properties)) {
			return;
		}
		for (String written : properties.getPropertyNames()) {
			Matcher entry = UNBRACKETED_ENTRY.matcher(written);
			ConfigurationPropertyName name = entry.matches() ? ConfigurationPropertyName.adapt(written, '.') : null;
			if (name == null || !LockEntries.LOCKS.isAncestorOf(name)) {
				continue;
			}
			String lock = LockNames.decoded(entry.group(1));
			boolean unbindable = errors.containsKey(name) || (LockEntries.LOCKS.isParentOf(name)
					&& !hasSettings(name, environment)
					&& !environment.resolvePlaceholders(String.valueOf(properties.getProperty(written))).isEmpty());
			if (entry.group(2) == null && unbindable) {
				errors.put(name,
						"There is no property '" + written + "'. Write the name of the lock and the setting, as in '"
								+ LockNames.property("stock", "ttl") + "'.");
			}
			else if (entry.group(2) != null
					&& lock.codePoints().anyMatch((c) -> c > 127 && Character.isLetterOrDigit(c))) {
				String problem = "Spring Boot removes the non-ASCII characters from the lock name in '"
						+ LockNames.decoded(written) + "'. Write '" + LockNames.property(lock, entry.group(2))
						+ "'; in YAML the key is \"[" + lock + "]\".";
				if (unbindable) {
					errors.put(name, problem);
				}
				else {
					logger.warn("{}", Printable.of(problem));
				}
			}
		}
	}

	private static void found(ConfigurationPropertyName name, Unknown unknown, String problem,
			Map<ConfigurationPropertyName, String> errors) {
		if (unknown.index() == LockEntries.ROOT.getNumberOfElements() && unknown.nearest() == null) {
			logger.warn("{} It is ignored.", Printable.of(problem));
		}
		else {
			errors.putIfAbsent(name, problem);
		}
	}

	private static String describe(ConfigurationPropertyName name, Unknown unknown, ConfigurationPropertySource source,
			Suggestions suggestions) {
		String origin = Optional.ofNullable(Origin.from(source.getConfigurationProperty(name)))
			.map((from) -> " (" + from + ")")
			.orElse("");
		String problem = "There is no property '" + name + "'" + origin + ".";
		ConfigurationPropertyName parent = name.chop(unknown.index());
		if (LockEntries.ROOT.isParentOf(name)
				&& suggestions.exists(LockEntries.LOCKS.append("any").append(name.subName(1)))) {
			return problem + " It can only be set for one lock, as '" + LockEntries.LOCKS + ".<name>." + name.subName(1)
					+ "'.";
		}
		Optional<ConfigurationPropertyName> meant = suggestions.forProperty(name);
		if (meant.isPresent()) {
			return problem + " Did you mean '" + meant.get() + "'?";
		}
		if (unknown.candidates().isEmpty()) {
			return problem + " '" + parent + "' is a single value and has no nested properties.";
		}
		String last = name.getLastElement(Form.UNIFORM);
		boolean dotted = LockEntries.LOCKS.isAncestorOf(name) && unknown.index() < name.getNumberOfElements() - 1
				&& unknown.candidates().stream().anyMatch((known) -> known.replace("-", "").equals(last));
		if (dotted) {
			String lock = name.getParent().subName(LockEntries.LOCKS.getNumberOfElements()).toString();
			return problem + " If the lock is called '" + lock + "', write '" + LockEntries.LOCKS + "[" + lock + "]."
					+ name.getLastElement(Form.ORIGINAL) + "'; in YAML the key is \"[" + lock + "]\".";
		}
		return problem + " The properties under '" + parent + "' are " + String.join(", ", unknown.candidates()) + ".";
	}

	/**
	 * An application or another library may bind its own class below the root, or below a
	 * similar prefix.
	 */
	private static boolean belongsToOthers(ConfigurationPropertyName name,
			ConfigurableListableBeanFactory beanFactory) {
		for (String bean : beanFactory.getBeanDefinitionNames()) {
			ConfigurationProperties annotation = beanFactory.findAnnotationOnBean(bean, ConfigurationProperties.class,
					false);
			if (annotation != null) {
				ConfigurationPropertyName prefix = ConfigurationPropertyName
					.ofIfValid(annotation.prefix().isEmpty() ? annotation.value() : annotation.prefix());
				if (prefix != null && !prefix.isEmpty() && !isOurs(prefix)
						&& (prefix.equals(name) || prefix.isAncestorOf(name)
						// In an environment variable, an underscore may stand for a dash.
								|| ConfigurationPropertyName.adapt(prefix.toString().replace('-', '.'), '.')
									.isAncestorOf(name))) {
					return true;
				}
			}
		}
		return false;
	}

	private static boolean isOurs(ConfigurationPropertyName prefix) {
		return prefix.equals(LockEntries.ROOT) || (LockEntries.ROOT.isParentOf(prefix)
				&& OTHERS.keySet().stream().map(LockEntries.ROOT::append).anyMatch(prefix::equals));
	}

	static PropertyTree known(Class<?> properties) {
		PropertyTree tree = PropertyTree.of(properties);
		for (Map.Entry<String, String> other : OTHERS.entrySet()) {
			tree = tree.with(other.getKey(),
					below(ClassUtils.getPackageName(properties.getPackageName()) + "." + other.getValue()));
		}
		return tree;
	}

	private static PropertyTree below(String className) {
		try {
			Class<?> type = ClassUtils.forName(className, LockPropertiesCheck.class.getClassLoader());
			return type.isRecord() ? PropertyTree.of(type) : PropertyTree.ofBean(type);
		}
		catch (ClassNotFoundException | LinkageError ex) {
			// The application has no use for it.
			return PropertyTree.ANYTHING;
		}
	}

}
