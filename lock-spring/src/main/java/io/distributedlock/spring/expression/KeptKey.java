package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.Components.Component;
import io.distributedlock.spring.expression.InspectedValue.Inspector;
import io.distributedlock.spring.expression.ServerValues.Source;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Rejects a call whose key would not distinguish it from different requests. With
 * {@code keepFor}, one of them would be discarded as a duplicate. The audit applies the
 * same rule to the declared types, and leaves to this class what only the values show.
 */
public final class KeptKey {

	private static final String MISSING = " is null or empty. With keepFor, the call would be a duplicate of unrelated"
			+ " calls. Pass a value.";

	private static final String HAS_VALUE = "!T(org.springframework.util.ObjectUtils).isEmpty(%s)";

	/** Like {@code ?: ''}, these calls state that a value may be missing. */
	private static final Pattern EMPTY_DEFAULT = Pattern
		.compile("\\.(orElse\\(|(toString|getOrDefault)\\(.+, ?)''\\)$");

	private static final Set<String> ALL_ARGUMENTS = Set.of("#args", "args", "#root.args");

	private final ExpressionSite site;

	private final List<Operand> operands = new ArrayList<>();

	private final Set<String> elements = new HashSet<>();

	private final List<Joint> undecided = new ArrayList<>();

	private final Supplier<List<Subtypes>> subtypes;

	private final Supplier<Boolean> omitsContent;

	private final boolean hasAllArguments;

	private KeptKey(List<LockExpression> parts, ExpressionSite site) {
		this.site = site;
		this.subtypes = SingletonSupplier.of(() -> SubtypeSearch.in(parts, site));
		this.omitsContent = SingletonSupplier.of(() -> findOmittedContent(parts));
		for (LockExpression part : parts) {
			part.values().forEach((value) -> this.operands.addAll(part.operandsOf(value)));
			part.nodes()
				.filter(InlineList.class::isInstance)
				.flatMap((list) -> KeyConcatenation.children(list).stream())
				.forEach((element) -> this.elements.add(element.toStringAST()));
			part.nodes()
				.flatMap((node) -> Joint.findAmbiguous(part.operandsOf(node)).stream())
				.filter(Joint::dependsOnValue)
				.distinct()
				.forEach(this.undecided::add);
		}
		long arguments = this.operands.stream()
			.flatMap((operand) -> Stream.ofNullable(argument(operand.source().replace(".toString()", ""))))
			.distinct()
			.count();
		this.hasAllArguments = arguments == site.declaredArguments(site.method().getParameters()).length
				|| this.operands.stream().map(Operand::source).anyMatch(ALL_ARGUMENTS::contains);
	}

	/**
	 * Returns the parts of one key in a form that checks the values of each call.
	 */
	public static List<LockExpression> check(List<LockExpression> parts, Attribute attribute, ExpressionSite site) {
		if (site.confirmation().given()) {
			return parts;
		}
		KeptKey key = new KeptKey(parts, site);
		return parts.stream()
			.map((part) -> part.inspectedBy(new Inspector(key::checkValue, new SeparatedValues(part, attribute, site)),
					(value, arguments) -> key.checkResult(part, value, arguments),
					(value) -> key.checkClass(part, value)))
			.toList();
	}

	private @Nullable Integer argument(String source) {
		return source.startsWith("#") ? this.site.variables().index(source.substring(1)) : null;
	}

	private void checkValue(String source, @Nullable Object value, @Nullable Object[] arguments) {
		if (value == null || isMissing(value)) {
			if (!isOptional(source, arguments) && !EMPTY_DEFAULT.matcher(source).find()) {
				this.site.confirmation().requireForCall(() -> describeMissing(source));
			}
			return;
		}
		checkComponents(source, value, arguments, () -> this.elements.contains(source) || printsComponents(value));
		for (Joint joint : this.undecided) {
			if (joint.undecided().source().equals(source) && !joint.isSeparatedBy(value)) {
				this.site.confirmation()
					.requireForCall(() -> "keepFor is set, but the key " + joint.problem() + " " + joint.remedy());
			}
		}
	}

	// A custom toString() can omit a component.
	private static boolean printsComponents(Object value) {
		String text = String.valueOf(value);
		return text.startsWith(value.getClass().getSimpleName() + "[") || text.contains("null");
	}

	// The elements of a list have been checked as operands.
	private void checkResult(LockExpression part, @Nullable Object value, @Nullable Object[] arguments) {
		SpelNode root = part.analysis().ast();
		if (root != null && !(root instanceof InlineList) && value != null && !KeyText.isScalar(value.getClass())) {
			checkComponents(root.toStringAST(), value, arguments, () -> true);
		}
	}

	private void checkComponents(String source, Object value, @Nullable Object[] arguments, BooleanSupplier printed) {
		for (Component component : Components.of(source, value, this.site)) {
			if (isMissing(component.value())) {
				if (!isOptional(source, arguments) && !isWholeRequest(source, arguments) && printed.getAsBoolean()) {
					this.site.confirmation().requireForCall(() -> describeMissing(source, component));
				}
				return;
			}
		}
	}

	// An expression cannot give a default to one element of a list.
	private static String describeMissing(String source, Component component) {
		String path = component.path();
		return path + MISSING
				+ (path.substring(source.length()).contains("[") ? ""
						: " If the rest of the key identifies the request, replace " + source
								+ " with its components, and write that one as (" + path + " ?: 'null').");
	}

	// If the key contains all arguments, only equal calls share it. It must still have
	// some value, or it would identify no request.
	private boolean isOptional(String source, @Nullable Object[] arguments) {
		return this.hasAllArguments && (argument(source) != null || ALL_ARGUMENTS.contains(source))
				&& (Stream.of(this.site.declaredArguments(arguments)).anyMatch(this::hasValue)
						|| this.operands.stream().anyMatch(Operand::isSupplied));
	}

	// A record that is the whole request may have optional components. A record that only
	// identifies other arguments may not.
	private boolean isWholeRequest(String source, @Nullable Object[] arguments) {
		Integer index = argument(source);
		return index != null && hasValue(arguments[index]) && !this.omitsContent.get();
	}

	private boolean findOmittedContent(List<LockExpression> parts) {
		Set<Integer> used = parts.stream()
			.flatMap(LockExpression::nodes)
			.flatMap((node) -> Stream.ofNullable(argument(node.toStringAST())))
			.collect(Collectors.toSet());
		ServerValues server = new ServerValues(this.site.method());
		Class<?>[] types = this.site.method().getParameterTypes();
		return IntStream.range(0, types.length)
			.anyMatch((i) -> !used.contains(i) && server.source(i) == Source.CLIENT && !describesCaller(types[i]));
	}

	// Frameworks pass the context of a call as interfaces, such as HttpServletRequest.
	private static boolean describesCaller(Class<?> type) {
		return type == Locale.class
				|| (type.isInterface() && !type.isSealed() && !type.getName().startsWith("java.util.")
						&& !KeyText.isScalar(type) && !RequestDigest.isUpload(type));
	}

	private boolean hasValue(@Nullable Object argument) {
		List<Component> components = Components.of("", argument, this.site);
		return components.isEmpty() ? !isMissing(argument)
				: components.stream().anyMatch((component) -> !isMissing(component.value()));
	}

	static boolean isMissing(@Nullable Object value) {
		Object content = ObjectUtils.unwrapOptional(value);
		return content == null || (content instanceof CharSequence text && !StringUtils.hasText(text));
	}

	private String describeMissing(String source) {
		String message = source + MISSING + " If the rest of the key identifies the request, write that part as ("
				+ source + " ?: 'null').";
		// A condition cannot refer to the element of a projection.
		if (!source.matches("(?s)(#(?!this\\b)|@).*")) {
			return message;
		}
		// In a key of all arguments, any of them is enough for the call to keep its lock.
		Stream<String> values = (this.hasAllArguments && argument(source) != null)
				? this.operands.stream().map(Operand::source).filter((each) -> argument(each) != null)
				: Stream.of(source);
		return message + " To run such calls without the lock, set condition = \""
				+ values.map(HAS_VALUE::formatted).collect(Collectors.joining(" or ")) + "\".";
	}

	private void checkClass(LockExpression part, Object value) {
		for (Subtypes declared : this.subtypes.get()) {
			// Every value is an Object, also those of the other parts.
			boolean applies = declared.type() != Object.class || declared.path().equals(part.toString());
			if (applies && declared.omits(value)) {
				this.site.confirmation()
					.requireForCall(() -> declared.problem() + " This call has a " + value.getClass().getName()
							+ ". Add the part \"" + declared.className() + "\" to the key.");
			}
		}
	}

}
