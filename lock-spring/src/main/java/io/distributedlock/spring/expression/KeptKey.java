package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Rejects a call whose key would not distinguish it from different requests. With
 * {@code keepFor}, one of them would be discarded as a duplicate. The audit applies the
 * same rule to the declared types, and leaves to this class what only the values show.
 */
public final class KeptKey {

	private static final String HAS_VALUE = "!T(org.springframework.util.ObjectUtils).isEmpty(%s)";

	/** Like {@code ?: ''}, these calls state that a value may be missing. */
	private static final Pattern EMPTY_DEFAULT = Pattern
		.compile("\\.(orElse\\(|(toString|getOrDefault)\\(.+, ?)''\\)$");

	private final ExpressionSite site;

	private final List<Operand> operands = new ArrayList<>();

	private final List<Joint> undecided = new ArrayList<>();

	private final Supplier<List<Subtypes>> subtypes;

	private final boolean hasAllArguments;

	private KeptKey(List<LockExpression> parts, ExpressionSite site) {
		this.site = site;
		this.subtypes = SingletonSupplier.of(() -> SubtypeSearch.in(parts, site));
		for (LockExpression part : parts) {
			part.values().forEach((value) -> this.operands.addAll(part.operandsOf(value)));
			part.nodes()
				.flatMap((node) -> Joint.findAmbiguous(part.operandsOf(node)).stream())
				.filter(Joint::dependsOnValue)
				.distinct()
				.forEach(this.undecided::add);
		}
		long arguments = this.operands.stream()
			.flatMap((operand) -> Stream.ofNullable(argument(operand.source())))
			.distinct()
			.count();
		this.hasAllArguments = arguments == site.declaredArguments(site.method().getParameters()).length;
	}

	/**
	 * Returns the parts of one key in a form that checks the values of each call.
	 */
	public static List<LockExpression> check(List<LockExpression> parts, ExpressionSite site) {
		if (site.confirmation().given()) {
			return parts;
		}
		KeptKey key = new KeptKey(parts, site);
		return parts.stream()
			.map((part) -> part.inspectedBy(key::checkValue, (value) -> key.checkClass(part, value)))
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
		for (Joint joint : this.undecided) {
			if (joint.undecided().source().equals(source) && !joint.isSeparatedBy(value)) {
				this.site.confirmation()
					.requireForCall(() -> "keepFor is set, but the key " + joint.problem() + " " + joint.remedy());
			}
		}
	}

	// If the key contains all arguments, only equal calls share it. It must still have
	// some value, or it would identify no request.
	private boolean isOptional(String source, @Nullable Object[] arguments) {
		return this.hasAllArguments && argument(source) != null
				&& (!Stream.of(this.site.declaredArguments(arguments)).allMatch(KeptKey::isMissing)
						|| this.operands.stream().anyMatch(Operand::isSupplied));
	}

	private static boolean isMissing(@Nullable Object value) {
		Object content = ObjectUtils.unwrapOptional(value);
		return content == null || (content instanceof CharSequence text && !StringUtils.hasText(text));
	}

	private String describeMissing(String source) {
		String message = source + " is null or empty. With keepFor, the call would be a duplicate of unrelated calls."
				+ " Pass a value. If the rest of the key identifies the request, write that part as (" + source
				+ " ?: 'null').";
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
