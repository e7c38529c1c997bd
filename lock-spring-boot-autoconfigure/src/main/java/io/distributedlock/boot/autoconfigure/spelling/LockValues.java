package io.distributedlock.boot.autoconfigure.spelling;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Binds a boolean or duration that Spring Boot has rejected again, as text without
 * surrounding blanks. A properties file keeps trailing blanks, and YAML turns {@code 1}
 * into a number. A blank value counts as not set.
 */
public final class LockValues extends AbstractBindHandler {

	private final ConfigurationPropertyName root;

	LockValues(BindHandler parent, ConfigurationPropertyName root) {
		super(parent);
		this.root = root;
	}

	/** Reads a boolean property, whose name is relative to {@code distributed-lock}. */
	public static Optional<Boolean> readSwitch(Environment environment, String name) {
		BindHandler handler = new LockValues(BindHandler.DEFAULT, ConfigurationPropertyName.EMPTY);
		return Optional.ofNullable(Binder.get(environment)
			.bind("distributed-lock." + name, Bindable.of(Boolean.class), handler)
			.orElse(null));
	}

	/** Returns whether a property has elements, as one text or as a list. */
	public static boolean hasElements(Environment environment, String property) {
		return !Binder.get(environment).bind(property, Bindable.listOf(String.class)).orElse(List.of()).isEmpty();
	}

	@Override
	public @Nullable Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
			Exception error) throws Exception {
		Class<?> type = target.getBoxedType().toClass();
		if (!this.root.isAncestorOf(name) || (type != Boolean.class && type != Duration.class)) {
			return super.onFailure(name, target, context, error);
		}
		String text = context.getBinder().bind(name, Bindable.of(String.class)).get().strip();
		try {
			return text.isEmpty() ? null
					: new Binder(new MapConfigurationPropertySource(Map.of("value", text))).bind("value", target).get();
		}
		catch (BindException ex) {
			// Without the cause, which the failure report would show instead.
			return super.onFailure(name, target, context,
					new IllegalArgumentException(name + " is '" + Printable.of(text) + "'. " + ((type == Boolean.class)
							? "Use true, yes, on or 1, or false, no, off or 0."
							: "Use a whole number directly followed by a unit (ms, s, m, h or d), such as 40s or 1500ms.")));
		}
	}

}
