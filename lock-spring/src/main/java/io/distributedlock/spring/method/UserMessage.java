package io.distributedlock.spring.method;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.MessageSource;
import org.springframework.context.support.AbstractApplicationContext;

/**
 * The {@code message} of an annotation, which is a message code, a code in braces, or the
 * text itself.
 */
public final class UserMessage {

	private static final Logger logger = LoggerFactory.getLogger(UserMessage.class);

	private static final Pattern CODE_IN_BRACES = Pattern.compile("\\{([^{}\\s]+)}");

	private final String code;

	private final @Nullable String defaultText;

	private final String location;

	private final @Nullable BeanFactory beans;

	private final AtomicBoolean warned = new AtomicBoolean();

	/**
	 * Creates a message.
	 * @param text the value of the attribute
	 * @param location the annotated method, for the log
	 * @param beans provides the application's {@link MessageSource}, or null if there is
	 * none
	 */
	public UserMessage(String text, String location, @Nullable BeanFactory beans) {
		Matcher braces = CODE_IN_BRACES.matcher(text);
		this.code = braces.matches() ? braces.group(1) : text;
		this.defaultText = braces.matches() ? null : text;
		this.location = location;
		this.beans = beans;
	}

	/**
	 * Returns the text in a locale, or null if a code in braces has no text.
	 */
	@Nullable String resolve(Locale locale) {
		String name = AbstractApplicationContext.MESSAGE_SOURCE_BEAN_NAME;
		String text = (this.beans != null && this.beans.containsBean(name))
				? this.beans.getBean(name, MessageSource.class).getMessage(this.code, null, null, locale) : null;
		if (this.code.equals(text)) {
			// The source is configured to return the code if it has no text.
			text = null;
		}
		if (text == null && this.defaultText == null && !this.warned.getAndSet(true)) {
			logger.warn(
					"The message of @DistributedLock on {} is not shown, because the MessageSource"
							+ " has no message for the code '{}'. Add that code to messages.properties.",
					this.location, Printable.of(this.code));
		}
		return (text != null) ? text : this.defaultText;
	}

}
