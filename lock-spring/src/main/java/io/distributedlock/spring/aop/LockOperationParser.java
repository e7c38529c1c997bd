package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import io.distributedlock.LockMode;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.OnLost;
import io.distributedlock.spring.aop.LockAnnotations.Placement;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Confirmation;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.InvalidExpression;
import io.distributedlock.spring.expression.KeyBeans;
import io.distributedlock.spring.expression.KeyGenerators;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.MethodVariables;
import io.distributedlock.spring.method.DeclaredKey;
import io.distributedlock.spring.method.FallbackMethods;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.spring.method.SpringCalls;
import io.distributedlock.spring.method.UserMessage;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * Turns an annotation into a {@link LockOperation}, or says what is wrong with it.
 */
final class LockOperationParser {

	private static final Pattern BARE_NUMBER = Pattern.compile("[+-]?0*[1-9]\\d*");

	private final Supplier<AspectSettings> settings;

	private final StringValueResolver placeholders;

	private final Supplier<@Nullable BeanFactory> beans;

	private final KeyBeans keyBeans;

	private final Map<String, Class<?>> defaultNames = new ConcurrentHashMap<>();

	LockOperationParser(Supplier<AspectSettings> settings, StringValueResolver placeholders,
			Supplier<@Nullable BeanFactory> beans) {
		this.beans = beans;
		this.keyBeans = new KeyBeans(beans);
		this.settings = settings;
		this.placeholders = placeholders;
	}

	/**
	 * Parses an annotation.
	 * @param placement the annotation
	 * @param method the method in the class of the bean
	 * @param targetClass class of the bean, not a subclass made at run time
	 * @return the operation
	 * @throws InvalidDistributedLockException if it cannot work
	 */
	LockOperation parse(Placement placement, Method method, Class<?> targetClass) {
		try {
			refuseUnreachable(method, targetClass);
			if (placement.isOnMethod()) {
				SpringCalls.refuse(method);
			}
			return operation(placement.annotation(), method, placement.declaration(), targetClass);
		}
		catch (AnnotationProblem ex) {
			throw new InvalidDistributedLockException(LockOperation.describe(method, targetClass), ex.problem(),
					ex.action(), (ex instanceof InvalidExpression) ? ex : null);
		}
	}

	/**
	 * Reserves the default name of a lock for its class.
	 * @throws InvalidDistributedLockException if another class has the same default name
	 */
	void claimDefaultName(LockOperation operation, Placement placement, Method method, Class<?> targetClass) {
		Class<?> namingClass = namingClass(placement.annotation(), placement.declaration(), targetClass);
		String name = operation.name();
		if (!text(placement.annotation(), "name").isEmpty()
				|| !name.equals(namingClass.getSimpleName() + "." + method.getName())) {
			return;
		}
		Class<?> other = this.defaultNames.putIfAbsent(name, namingClass);
		if (other != null && other != namingClass) {
			throw new InvalidDistributedLockException(LockOperation.describe(method, targetClass),
					"the default lock name '" + Printable.of(name) + "' is also used by a method of " + other.getName()
							+ ", so the two methods would exclude each other.",
					"Set name = \"...\" on both methods, to names that describe the protected resources.", null);
		}
	}

	boolean hasWaitTime(Placement placement, String name) {
		return !text(placement.annotation(), "waitTime").isEmpty()
				|| this.settings.get().byName().apply(name).waitTime() != null;
	}

	boolean declaresWait(Placement placement) {
		Duration waitTime = duration(placement.annotation(), "waitTime");
		return waitTime != null && waitTime.isPositive();
	}

	boolean hasMinHold(Placement placement, String name) {
		return !text(placement.annotation(), "minHold").isEmpty()
				|| this.settings.get().byName().apply(name).minHold() != null;
	}

	private LockOperation operation(MergedAnnotation<DistributedLock> annotation, Method method, Method declared,
			Class<?> targetClass) {
		MethodStyle style = ReturnTypes.style(method, targetClass);
		Class<?> namingClass = namingClass(annotation, declared, targetClass);
		DeclaredKey parsed = DeclaredKey.parse(annotation, text(annotation, "name"),
				generator(text(annotation, "keyGenerator")), this.settings.get().defaultName(),
				new ExpressionSite(method, namingClass, variables(annotation, method, declared), this.keyBeans,
						this.placeholders));
		OnFailure onFailure = annotation.getEnum("onFailure", OnFailure.class);
		FallbackMethods fallback = FallbackMethods.find(text(annotation, "fallback"), method, targetClass,
				this.beans.get());
		boolean skips = onFailure == OnFailure.SKIP && !fallback.answersContention();
		LockSettings settings = settings(annotation, parsed.name());
		DeclaredKey key = (settings.keepFor() != null) ? parsed.kept() : parsed;
		return new LockOperation(method, LockOperation.describe(method, targetClass), key, key.name(), key.parts(),
				key.lockAll(), key.condition(), settings, onFailure == OnFailure.SKIP,
				skips ? ReturnTypes.skipped(style, method, targetClass) : null, fallback, message(annotation),
				interruptsLost(annotation, style), annotation.getEnum("mode", LockMode.class),
				annotation.getBoolean("global"), style, ReturnTypes.of(method, targetClass), List.of(),
				key.site().isScheduled());
	}

	private static @Nullable Function<ExpressionSite, LockExpression> generator(String name) {
		if (name.equals(DistributedLock.USER_AND_ARGUMENTS)) {
			return (site) -> KeyGenerators.userAndArguments(name, site);
		}
		return name.isEmpty() ? null : (site) -> KeyGenerators.bean(name, site);
	}

	private @Nullable UserMessage message(MergedAnnotation<DistributedLock> annotation) {
		String text = text(annotation, "message");
		return text.isEmpty() ? null : new UserMessage(text, this.beans.get());
	}

	private static boolean interruptsLost(MergedAnnotation<DistributedLock> annotation, MethodStyle style) {
		boolean interrupts = annotation.getEnum("onLost", OnLost.class) == OnLost.INTERRUPT;
		if (interrupts && style != MethodStyle.BLOCKING) {
			throw new AnnotationProblem(
					"onLost = INTERRUPT is not supported for an asynchronous"
							+ " method, because there is no single thread to interrupt.",
					"Remove onLost. If the lock is lost, the result fails with a"
							+ " LockLostException. Code that must stop earlier can check"
							+ " LockContext.current() or register a callback with Lease.onLost.");
		}
		return interrupts;
	}

	private static void refuseUnreachable(Method method, Class<?> targetClass) {
		String what = null;
		if (Modifier.isPrivate(method.getModifiers())) {
			what = "private";
		}
		else if (Modifier.isStatic(method.getModifiers())) {
			what = "static";
		}
		else if (Modifier.isFinal(method.getModifiers()) && !Proxy.isProxyClass(targetClass)) {
			what = "final";
		}
		if (what != null) {
			throw new AnnotationProblem("the method is " + what + ", so a proxy cannot intercept it.",
					"Make it a public method that is neither static nor final, or use LockTemplate.execute.");
		}
		if (Modifier.isFinal(targetClass.getModifiers()) && !Proxy.isProxyClass(targetClass)
				&& ClassUtils.getAllInterfacesForClass(targetClass).length == 0) {
			throw new AnnotationProblem("the class is final and implements no interface, so it cannot be proxied.",
					"Make the class non-final, or use LockTemplate.execute.");
		}
	}

	/**
	 * Finds the class that gives the default name. Classes that are made at run time have
	 * names that differ from one JVM to the next, so there it is the interface.
	 */
	private static Class<?> namingClass(MergedAnnotation<DistributedLock> annotation, Method declared,
			Class<?> targetClass) {
		if (!Proxy.isProxyClass(targetClass) && !targetClass.isHidden()) {
			return targetClass;
		}
		Object source = annotation.getSource();
		if (source instanceof Method annotated) {
			return annotated.getDeclaringClass();
		}
		return (source instanceof Class<?> type) ? type : declared.getDeclaringClass();
	}

	private static MethodVariables variables(MergedAnnotation<DistributedLock> annotation, Method method,
			Method declared) {
		Set<Method> methods = new LinkedHashSet<>();
		methods.add(method);
		methods.add(declared);
		if (annotation.getSource() instanceof Method annotated
				&& annotated.getParameterCount() == method.getParameterCount()) {
			methods.add(annotated);
		}
		return new MethodVariables(List.copyOf(methods));
	}

	private LockSettings settings(MergedAnnotation<DistributedLock> annotation, String name) {
		Duration ttl = duration(annotation, "ttl");
		Duration waitTime = duration(annotation, "waitTime");
		if (waitTime == null && text(annotation, "keyGenerator").equals(DistributedLock.USER_AND_ARGUMENTS)) {
			// A duplicate that waits would run as soon as the key expires.
			waitTime = Duration.ZERO;
		}
		Boolean renew = bool(annotation, "renew");
		Duration minHold = duration(annotation, "minHold");
		Duration maxHold = duration(annotation, "maxHold");
		Duration keepFor = duration(annotation, "keepFor");
		Boolean fair = bool(annotation, "fair");
		Integer permits = number(annotation, "permits");
		String store = text(annotation, "store");
		try {
			LockSettings own = new LockSettings(ttl, waitTime, renew, minHold, maxHold, keepFor, fair, permits, null,
					store.isEmpty() ? null : store, null);
			return this.settings.get().configured().ofAnnotation(name, own);
		}
		catch (IllegalArgumentException ex) {
			throw new AnnotationProblem("its settings, combined with the configured settings, are invalid.",
					String.valueOf(ex.getMessage()));
		}
	}

	private @Nullable Duration duration(MergedAnnotation<DistributedLock> annotation, String attribute) {
		String text = text(annotation, attribute);
		if (text.isEmpty()) {
			return null;
		}
		String advice = "Specify a number and a unit, such as 10s, 500ms or PT1M.";
		if (BARE_NUMBER.matcher(text).matches()) {
			throw new AnnotationProblem(attribute + " = \"" + text + "\" has no unit.", advice);
		}
		try {
			return DurationFormatterUtils.detectAndParse(text);
		}
		catch (IllegalArgumentException ex) {
			throw new AnnotationProblem(attribute + " = \"" + text + "\" is not a valid duration.",
					advice + perCall(attribute));
		}
	}

	private @Nullable Boolean bool(MergedAnnotation<DistributedLock> annotation, String attribute) {
		return switch (text(annotation, attribute).toLowerCase(Locale.ROOT)) {
			case "" -> null;
			case "true", "yes", "on", "1" -> true;
			case "false", "no", "off", "0" -> false;
			default -> throw new AnnotationProblem(
					attribute + " = \"" + text(annotation, attribute) + "\" is neither true nor false.",
					"Specify \"true\" or \"false\", or remove the attribute." + perCall(attribute));
		};
	}

	private @Nullable Integer number(MergedAnnotation<DistributedLock> annotation, String attribute) {
		String text = text(annotation, attribute);
		try {
			return text.isEmpty() ? null : Integer.valueOf(text);
		}
		catch (NumberFormatException ex) {
			throw new AnnotationProblem(attribute + " = \"" + text + "\" is not an integer.",
					"Specify an integer such as 3, or remove the attribute." + perCall(attribute));
		}
	}

	private static String perCall(String attribute) {
		return " The attribute supports ${...} placeholders, but not SpEL. To choose the value for each call,"
				+ " use LockTemplate with LockRequest.with" + StringUtils.capitalize(attribute) + ".";
	}

	private String text(MergedAnnotation<DistributedLock> annotation, String attribute) {
		String text = annotation.getString(attribute);
		try {
			String resolved = this.placeholders
				.resolveStringValue(attribute.equals("name") ? Confirmation.strip(text) : text);
			return (resolved != null) ? resolved.trim() : "";
		}
		catch (IllegalArgumentException ex) {
			throw new AnnotationProblem(attribute + " = \"" + text + "\" has a placeholder that is not set.",
					String.valueOf(ex.getMessage()) + ". Set the property, or specify a default as in ${name:10s}.");
		}
	}

}
