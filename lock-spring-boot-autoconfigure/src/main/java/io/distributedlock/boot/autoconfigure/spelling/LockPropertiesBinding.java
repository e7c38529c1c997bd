package io.distributedlock.boot.autoconfigure.spelling;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.core.env.Environment;

/**
 * Takes part in the binding of {@code distributed-lock.*}. It {@linkplain LockEntries
 * combines the spellings} of a lock name, and warns about durations that have no unit and
 * are implausible as milliseconds.
 */
public final class LockPropertiesBinding implements ConfigurationPropertiesBindHandlerAdvisor {

	private static final Logger logger = LoggerFactory.getLogger(LockPropertiesBinding.class);

	private static final ConfigurationPropertyName ROOT = LockEntries.LOCKS.getParent();

	/**
	 * The fewest plausible milliseconds of the properties that are often below a second,
	 * by the last element of their name.
	 */
	private static final Map<String, Integer> SHORT_DURATIONS = Map.of("time", 10, "threshold", 10, "commitmargin", 10,
			"waittime", 100, "maxwait", 100, "recheck", 100, "reservation", 100, "commandtimeout", 100,
			"replicatimeout", 100, "nodetimeout", 100);

	private final Set<String> logged = ConcurrentHashMap.newKeySet();

	private final PlaceholdersResolver placeholders;

	private final LockEntries<?> entries;

	/**
	 * Creates the advisor.
	 * @param entryType the type that the entry of one lock is bound to
	 * @param validator throws an exception if the settings of an entry conflict
	 */
	public <T> LockPropertiesBinding(Environment environment, Class<T> entryType, Consumer<T> validator) {
		this.placeholders = new PropertySourcesPlaceholdersResolver(environment);
		this.entries = new LockEntries<>(entryType, validator, this.placeholders, this::warn);
	}

	@Override
	public BindHandler apply(BindHandler parent) {
		return new AbstractBindHandler(parent) {

			@Override
			public @Nullable Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Object result) {
				Object bound = result;
				if (name.equals(LockEntries.LOCKS) && result instanceof Map<?, ?> map
						&& LockPropertiesBinding.this.entries.isEntryType(target.getType().asMap().resolveGeneric(1))) {
					bound = LockPropertiesBinding.this.entries.combine(map, context.getSources());
				}
				else if (result instanceof Duration duration && ROOT.isAncestorOf(name)) {
					checkUnit(name, context.getConfigurationProperty(), duration);
				}
				return super.onSuccess(name, target, context, bound);
			}

		};
	}

	private void checkUnit(ConfigurationPropertyName name, @Nullable ConfigurationProperty property,
			Duration duration) {
		if (property == null) {
			return;
		}
		String text = String.valueOf(this.placeholders.resolvePlaceholders(property.getValue())).trim();
		// A class of the application may declare another default unit.
		if (text.matches("\\+?\\d{1,18}") && duration.equals(Duration.ofMillis(Long.parseLong(text)))
				&& !isPlausible(name, duration.toMillis())) {
			warn("%1$s is %2$d without a unit, which means %2$d milliseconds (%3$s). Write %2$ds for seconds, or %2$dms to"
				.formatted(name, duration.toMillis(), property.getOrigin()) + " confirm milliseconds.");
		}
	}

	private static boolean isPlausible(ConfigurationPropertyName name, long millis) {
		Integer fewest = SHORT_DURATIONS.get(name.getLastElement(Form.UNIFORM));
		// Numbers such as 3600 and 86400 are whole minutes in seconds.
		boolean minutesInSeconds = millis > 1000 && millis % 60 == 0 && millis % 500 != 0;
		return millis == 0 || (millis >= ((fewest != null) ? fewest : 1000) && !minutesInSeconds);
	}

	private void warn(String message) {
		if (this.logged.add(message)) {
			logger.warn("{}", Printable.of(message));
		}
	}

}
