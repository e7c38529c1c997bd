package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.text.KeyText;

import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/**
 * Registers the reflection that keys and conditions need in a native image.
 */
public final class ExpressionHints {

	private final RuntimeHints hints;

	private final KeyBeans beans;

	public ExpressionHints(RuntimeHints hints, BeanFactory beanFactory) {
		this.hints = hints;
		this.beans = new KeyBeans(() -> beanFactory);
		Stream.of(String.class, Class.class, List.class, Set.class, Map.class).forEach(this::registerMembers);
		Stream
			.of(CurrentUser.SECURITY, "org.springframework.security.core.context.SecurityContext",
					"org.springframework.security.core.Authentication", CurrentUser.REQUESTS,
					"org.springframework.web.context.request.ServletRequestAttributes",
					"jakarta.servlet.http.HttpServletRequest")
			.forEach((type) -> hints.reflection()
				.registerType(TypeReference.of(type), MemberCategory.INVOKE_PUBLIC_METHODS));
		ReflectionUtils.doWithLocalFields(SimpleKey.class, hints.reflection()::registerField);
	}

	/**
	 * Registers the types that the expressions of one annotation use.
	 */
	public void register(Method method, Class<?> targetClass, String[] key, String[] lockAll, String condition) {
		// The configuration is not known yet, and its values are literals.
		LockExpressionParser parser = new LockExpressionParser(new ExpressionSite(method, targetClass,
				new MethodVariables(List.of(method)), this.beans, (text) -> "0"));
		register(parser::parseKeyPart, key);
		register(parser::parseKeys, lockAll);
		register(parser::parseCondition, condition);
		for (Class<?> type : method.getParameterTypes()) {
			registerValueType(type);
		}
	}

	private void register(Function<String, LockExpression> parser, String... texts) {
		for (String text : texts) {
			try {
				Optional.ofNullable(parser.apply(text).analysis().check())
					.ifPresent((check) -> check.types().forEach(this::registerMembers));
			}
			catch (AnnotationProblem ex) {
				// The attribute is empty, or the application reports it at startup.
			}
		}
	}

	private void registerMembers(Class<?> type) {
		if (type.getCanonicalName() != null) {
			this.hints.reflection()
				.registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS, MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS);
			Stream.of(type.getFields()).forEach(this.hints.reflection()::registerField);
		}
	}

	// The fields that equals compares are read from the class files.
	private void registerValueType(Class<?> type) {
		KeyText.fields(type).forEach(this.hints.reflection()::registerField);
		Class<?> next = type;
		while (next != null && next != Object.class && !KeyText.fields(type).isEmpty()) {
			this.hints.resources().registerPattern(next.getName().replace('.', '/') + ".class");
			next = next.getSuperclass();
		}
	}

}
