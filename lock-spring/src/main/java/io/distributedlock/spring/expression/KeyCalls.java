package io.distributedlock.spring.expression;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.BaseStream;

import org.jspecify.annotations.Nullable;

import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.AccessException;
import org.springframework.expression.ConstructorExecutor;
import org.springframework.expression.ConstructorResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.MethodExecutor;
import org.springframework.expression.MethodResolver;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.support.ReflectiveConstructorResolver;
import org.springframework.expression.spel.support.ReflectiveMethodExecutor;
import org.springframework.expression.spel.support.ReflectiveMethodResolver;

/**
 * Checks each method and constructor call of a key expression. A call is rejected if its
 * result reveals the identity or the iteration order of the receiver or an argument. The
 * check is made where that happens, so later steps cannot hide it.
 */
final class KeyCalls {

	static final Set<String> IGNORE_ORDER = Set.of("size", "isEmpty", "contains", "containsAll", "containsKey",
			"containsValue", "equals", "getClass", "min", "max");

	private static final Set<String> LOOKUPS = Set.of("get", "getOrDefault", "getFirst", "values");

	private static final Set<String> HASHES = Set.of("hashCode", "hash", "deepHashCode", "nullSafeHashCode",
			"nullSafeHash");

	private static final Set<String> IDENTITIES = Set.of("identityHashCode", "getIdentityHexString");

	private static final Pattern LIBRARY = Pattern
		.compile("(java|kotlin|org\\.springframework|org\\.apache\\.commons|com\\.google\\.common|cn\\.hutool)\\..*");

	private static final Pattern UNSORTED_STREAM = Pattern.compile("tream\\((?!\\)\\.(sorted|count)\\()");

	private final boolean sortsStreams;

	private final Attribute attribute;

	private final ExpressionSite site;

	KeyCalls(String source, Attribute attribute, ExpressionSite site) {
		this.site = site;
		this.sortsStreams = !UNSORTED_STREAM.matcher(source).find();
		this.attribute = attribute;
	}

	/**
	 * Returns whether an expression calls a method without parentheses, as in
	 * {@code #sku.hashCode}.
	 */
	static boolean callsAsProperty(SpelNode expression) {
		return KeyConcatenation.nodes(expression)
			.anyMatch((node) -> node instanceof PropertyOrFieldReference property
					&& (isObjectMethod(property.getName()) || property.getName().equals("toArray")));
	}

	MethodResolver methods() {
		// SpEL caches the executors of a ReflectiveMethodResolver only.
		return new ReflectiveMethodResolver() {

			@Override
			public @Nullable MethodExecutor resolve(EvaluationContext context, Object target, String name,
					List<TypeDescriptor> types) throws AccessException {
				if (target instanceof String && types.isEmpty() && name.matches("to(Lower|Upper)Case")) {
					return changeCase(name.equals("toLowerCase"));
				}
				MethodExecutor executor = super.resolve(context, target, name, types);
				return (executor instanceof ReflectiveMethodExecutor reflective) ? checked(reflective, name) : executor;
			}

		};
	}

	// The default locale differs between JVMs, and Turkish has its own rules for I.
	private static MethodExecutor changeCase(boolean lower) {
		return (context, target, arguments) -> new TypedValue(
				lower ? target.toString().toLowerCase(Locale.ROOT) : target.toString().toUpperCase(Locale.ROOT));
	}

	private MethodExecutor checked(ReflectiveMethodExecutor executor, String name) {
		boolean library = LIBRARY.matcher(executor.getMethod().getDeclaringClass().getName()).matches();
		boolean instance = !Modifier.isStatic(executor.getMethod().getModifiers());
		return (context, target, arguments) -> {
			// The executor converts the arguments in place.
			List<@Nullable Object> operands = new ArrayList<>(Arrays.asList(arguments));
			// In @hasher.hash(#email), the receiver is not hashed.
			if (instance && !(HASHES.contains(name) && arguments.length > 0)) {
				operands.add(target);
			}
			try {
				return check(name, library, operands, executor.execute(context, target, arguments));
			}
			catch (AccessException ex) {
				// SpEL would hide the reason why an argument was not converted.
				if (ex.getCause() instanceof EvaluationException cause) {
					throw cause;
				}
				throw ex;
			}
		};
	}

	ConstructorResolver constructors() {
		ConstructorResolver resolver = new ReflectiveConstructorResolver();
		return (context, type, types) -> {
			ConstructorExecutor executor = resolver.resolve(context, type, types);
			boolean library = LIBRARY.matcher(type).matches();
			return (executor != null) ? (callContext, arguments) -> check("new", library,
					new ArrayList<>(Arrays.asList(arguments)), executor.execute(callContext, arguments)) : null;
		};
	}

	PropertyAccessor properties(PropertyAccessor accessor) {
		return new ReadOnlyAccessor() {

			@Override
			public boolean canRead(EvaluationContext context, @Nullable Object target, String name)
					throws AccessException {
				return accessor.canRead(context, target, name) || (target != null && isObjectMethod(name));
			}

			@Override
			public TypedValue read(EvaluationContext context, @Nullable Object target, String name)
					throws AccessException {
				if (target != null && name.equals("toArray")) {
					return check(name, true, List.of(target), accessor.read(context, target, name));
				}
				if (target == null || !isObjectMethod(name)) {
					return accessor.read(context, target, name);
				}
				TypedValue value = accessor.canRead(context, target, name) ? accessor.read(context, target, name)
						: new TypedValue(name.equals("toString") ? target.toString() : target.hashCode());
				return check(name, false, List.of(target), value);
			}

		};
	}

	private static boolean isObjectMethod(String name) {
		return name.equals("toString") || name.equals("hashCode");
	}

	private TypedValue check(String name, boolean library, List<?> operands, TypedValue result) {
		Object value = result.getValue();
		for (Object operand : operands) {
			if (operand != null) {
				checkIdentity(name, operand, value);
				checkOrder(name, library, operand, value);
				if (value instanceof CharSequence && !(operand instanceof String)) {
					PrintedDates.check(operand, value.toString(), this.site);
				}
				if (isObjectMethod(name)) {
					EntityKeys.check(operand, this.site);
				}
			}
		}
		return result;
	}

	/**
	 * Checks a key that the code of the application has derived from some values.
	 */
	static void checkText(List<?> operands, String text) {
		KeyConcatenation.rejectIdentity(operands, text);
		operands.forEach((operand) -> rejectPrintedOrder(operand, text));
	}

	private static void rejectPrintedOrder(@Nullable Object operand, String text) {
		Object unordered = UnstableText.findUnordered(operand);
		if (unordered != null && text.contains(unordered.toString())) {
			throw KeyConcatenation.unordered(unordered);
		}
	}

	static void checkIdentity(String name, Object operand, @Nullable Object result) {
		Object identity = IDENTITIES.contains(name) ? operand : null;
		if (HASHES.contains(name)) {
			identity = UnstableText.findIdentityHash(operand,
					name.equals("hashCode") && result instanceof Integer hash && hash == operand.hashCode());
		}
		if (identity != null) {
			throw new EvaluationException("The key would depend on the identity hash code of an object of type "
					+ identity.getClass().getTypeName() + ", so equal arguments would get different locks. Remove the"
					+ " call of " + name + " and use the value itself, or a property that identifies it.");
		}
		if (result instanceof CharSequence && !(operand instanceof String)) {
			KeyConcatenation.rejectIdentity(operand, result.toString());
		}
	}

	private void checkOrder(String name, boolean library, Object operand, @Nullable Object result) {
		if (!library) {
			// The code of the application is trusted, unless it prints the collection.
			if (result instanceof CharSequence) {
				rejectPrintedOrder(operand, result.toString());
			}
			return;
		}
		if (IGNORE_ORDER.contains(name) || (LOOKUPS.contains(name) && !(operand instanceof Set))
				|| HASHES.contains(name) || result instanceof Set || result instanceof Map
				|| (result instanceof BaseStream && this.sortsStreams)) {
			return;
		}
		boolean text = result instanceof CharSequence;
		if (!text && this.attribute == Attribute.LOCK_ALL && !name.equals("iterator")) {
			// The order of several keys is irrelevant.
			return;
		}
		Object unordered = text ? UnstableText.findUnordered(operand)
				: (UnstableText.isUnordered(operand) ? operand : null);
		if (unordered != null) {
			throw KeyConcatenation.unordered(unordered);
		}
	}

}
