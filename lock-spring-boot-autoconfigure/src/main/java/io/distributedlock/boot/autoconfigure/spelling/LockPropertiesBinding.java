package io.distributedlock.boot.autoconfigure.spelling;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;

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
import org.springframework.core.env.Environment;

/**
 * Takes part in the binding of {@code distributed-lock.*}. It {@linkplain LockEntries
 * combines the spellings} of a lock name, and warns about durations that have no unit and
 * about quotes in values that separate locks.
 */
public final class LockPropertiesBinding implements ConfigurationPropertiesBindHandlerAdvisor {

	private static final Logger logger = LoggerFactory.getLogger(LockPropertiesBinding.class);

	// The ZooKeeper namespace and the JDBC table reject quotes.
	private static final Pattern SEPARATES_LOCKS = Pattern
		.compile("distributed-lock\\.((redis|redlock|etcd)\\.prefix|(shedlock|integration|cache)\\.names?)");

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
		return new AbstractBindHandler(new LockValues(parent, LockEntries.ROOT)) {

			@Override
			public @Nullable Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Object result) {
				Object bound = result;
				checkUnit(name, context, result);
				checkQuotes(name, result);
				if (name.equals(LockEntries.LOCKS) && result instanceof Map<?, ?> map
						&& LockPropertiesBinding.this.entries.type() == target.getType().asMap().resolveGeneric(1)) {
					bound = LockPropertiesBinding.this.entries.combine(map, context.getSources());
				}
				return super.onSuccess(name, target, context, bound);
			}

			@Override
			public @Nullable Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Exception error) throws Exception {
				return checkUnit(name, context, super.onFailure(name, target, context, error));
			}

		};
	}

	private @Nullable Object checkUnit(ConfigurationPropertyName name, BindContext context, @Nullable Object result) {
		ConfigurationProperty property = context.getConfigurationProperty();
		if (property != null && result instanceof Duration duration && !duration.isZero()
				&& LockEntries.ROOT.isAncestorOf(name)) {
			String text = String.valueOf(this.placeholders.resolvePlaceholders(property.getValue())).strip();
			if (text.matches("\\+?\\d+")) {
				warn("%1$s is %2$s without a unit, which means %3$d milliseconds (%4$s). Write %2$ss for seconds, or %2$sms"
					.formatted(name, text, TimeUnit.MILLISECONDS.convert(duration), property.getOrigin())
						+ " for milliseconds.");
			}
		}
		return result;
	}

	private void checkQuotes(ConfigurationPropertyName name, Object value) {
		if (SEPARATES_LOCKS.matcher(name.toString()).matches() && value.toString().matches("(.*\\W)?([\"']).*\\2.*")) {
			warn(name + " is " + value + ", and the quotes are part of the value. This instance does not exclude"
					+ " instances that use the value without quotes. Remove the quotes, and stop all instances"
					+ " that use them before you start one without them.");
		}
	}

	private void warn(String message) {
		if (this.logged.add(message)) {
			logger.warn("{}", Printable.of(message));
		}
	}

}
