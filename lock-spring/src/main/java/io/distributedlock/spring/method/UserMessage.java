package io.distributedlock.spring.method;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.HierarchicalMessageSource;
import org.springframework.context.MessageSource;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.AbstractMessageSource;

/**
 * The {@code message} of an annotation, which is a message code, a code in braces, or the
 * text itself.
 */
public final class UserMessage {

	private static final Pattern CODE_IN_BRACES = Pattern.compile("\\{([^{}\\s]+)}");

	private final String code;

	private final @Nullable String defaultText;

	private final @Nullable BeanFactory beans;

	/**
	 * Creates a message.
	 * @param text the value of the attribute
	 * @param beans provides the application's {@link MessageSource}, or null if there is
	 * none
	 */
	public UserMessage(String text, @Nullable BeanFactory beans) {
		Matcher braces = CODE_IN_BRACES.matcher(text);
		this.code = braces.matches() ? braces.group(1) : text;
		this.defaultText = braces.matches() ? null : text;
		this.beans = beans;
	}

	/**
	 * Returns the code in braces if it has no text in the default locale, otherwise null.
	 * A custom source is not queried, because it may need a request or data that is
	 * loaded later.
	 */
	public @Nullable String missingCode() {
		boolean missing = this.defaultText == null && isProvidedBySpring(source())
				&& resolve(Locale.getDefault()) == null;
		return missing ? this.code : null;
	}

	private static boolean isProvidedBySpring(@Nullable MessageSource source) {
		return source == null || (source.getClass().getPackage() == AbstractMessageSource.class.getPackage()
				&& source instanceof HierarchicalMessageSource child
				&& isProvidedBySpring(child.getParentMessageSource()));
	}

	private @Nullable MessageSource source() {
		String name = AbstractApplicationContext.MESSAGE_SOURCE_BEAN_NAME;
		return (this.beans != null && this.beans.containsBean(name)) ? this.beans.getBean(name, MessageSource.class)
				: null;
	}

	/**
	 * Returns the text in a locale, or null if a code in braces has no text.
	 */
	@Nullable String resolve(Locale locale) {
		MessageSource source = source();
		String text = (source != null) ? source.getMessage(this.code, null, null, locale) : null;
		if (this.code.equals(text)) {
			// The source is configured to return the code if it has no text.
			text = null;
		}
		return (text != null) ? text : this.defaultText;
	}

}
