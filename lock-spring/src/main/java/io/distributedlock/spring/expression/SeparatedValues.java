package io.distributedlock.spring.expression;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.util.ObjectUtils;

/**
 * Rejects a call whose values contain a separator, if other values have recently produced
 * the same text. A separator alone is no reason, because the values of most applications
 * have a fixed format, such as {@code ORD-1}.
 */
final class SeparatedValues {

	private static final String DUPLICATE = " With keepFor, the call would be a duplicate of that call. ";

	private final Map<String, Concatenation> concatenations = new HashMap<>();

	// The operands that may be lists.
	private final Map<String, JoinedList> lists = new HashMap<>();

	private final LockExpression part;

	private final Attribute attribute;

	private final ExpressionSite site;

	SeparatedValues(LockExpression part, Attribute attribute, ExpressionSite site) {
		this.part = part;
		this.attribute = attribute;
		this.site = site;
		part.nodes().limit(1).forEach((root) -> collect(root, Set.of()));
		part.nodes().forEach(this::collectLists);
	}

	private void collectLists(SpelNode node) {
		if (node instanceof OpPlus) {
			KeyConcatenation.children(node)
				.forEach((operand) -> this.lists.put(operand.toStringAST(), new JoinedList(",", new RecentTexts())));
		}
		else if (node instanceof MethodReference call && call.getName().equals("join") && call.getChildCount() == 2
				&& call.getChild(0) instanceof StringLiteral separator) {
			this.lists.put(call.getChild(1).toStringAST(),
					new JoinedList(Literals.valueOf(separator), new RecentTexts()));
		}
	}

	/**
	 * Finds the outermost concatenations of a tree.
	 * @param covered the operands of the enclosing concatenation
	 */
	private void collect(SpelNode node, Set<Operand> covered) {
		Set<Operand> inner = covered;
		for (List<Operand> operands : candidates(node).map(this.part::operandsOf).toList()) {
			Set<Operand> own = Set.copyOf(operands);
			boolean joinsValues = operands.stream().filter((operand) -> !operand.isLiteral()).count() > 1;
			if (joinsValues && !covered.containsAll(own)) {
				this.concatenations.put(node.toStringAST(),
						new Concatenation(operands, remedy(node, operands), new RecentTexts()));
				inner = own;
				break;
			}
		}
		for (SpelNode child : KeyConcatenation.children(node)) {
			collect(child, inner);
		}
	}

	// Further steps can follow a concatenation, as in '%s:%s'.formatted(#a, #b).trim().
	private static Stream<SpelNode> candidates(SpelNode node) {
		List<SpelNode> steps = (node instanceof CompoundExpression) ? KeyConcatenation.children(node) : List.of();
		return Stream.concat(Stream.of(node), IntStream.iterate(steps.size() - 1, (n) -> n > 1, (n) -> n - 1)
			.mapToObj((n) -> Operands.path(steps.subList(0, n))));
	}

	private String remedy(SpelNode node, List<Operand> operands) {
		List<String> parts = Operand.asParts(operands);
		if (this.attribute == Attribute.KEY) {
			return parts.stream()
				.map((each) -> "\"" + each.replace("\"", "\\\"") + "\"")
				.collect(Collectors.joining(", ", "Replace that part of the key with the parts ", "."))
					+ (operands.equals(this.part.operandsOf(Objects.requireNonNull(this.part.analysis().ast()))) ? ""
							: " The concatenation is inside a larger expression, so also keep the other values of that"
									+ " expression as parts, and apply its methods to each new part.");
		}
		String list = "{" + String.join(", ", parts) + "}";
		return "Replace the concatenation with " + ((node == this.part.analysis().ast()) ? "{" + list + "}" : list)
				+ ".";
	}

	/**
	 * Checks an expression after its evaluation.
	 * @param values the values of the call, by their expression
	 */
	void check(String source, Map<String, @Nullable Object> values) {
		checkList(source, values.get(source));
		Concatenation concatenation = this.concatenations.get(source);
		if (concatenation != null && concatenation.recent().collides(pieces(source, concatenation, values), "")) {
			this.site.confirmation()
				.requireForCall(() -> "Other values have produced the same text in an earlier call, as 'a:b' and 'c'"
						+ " do with 'a' and 'b:c' around the separator ':'." + DUPLICATE + concatenation.remedy());
		}
	}

	// The results must be equal too, because a format such as %02d changes its operand.
	private List<String> pieces(String source, Concatenation concatenation, Map<String, @Nullable Object> values) {
		Stream<String> operands = concatenation.operands().stream().map((operand) -> text(operand, values));
		return Stream.concat(Stream.of(ObjectUtils.nullSafeToString(values.get(source))), operands).toList();
	}

	private String text(Operand operand, Map<String, @Nullable Object> values) {
		if (operand.isLiteral()) {
			return operand.choices().getFirst();
		}
		Object value = values.get(operand.source());
		Object converted = (value != null) ? this.site.beans().convert(value) : null;
		return (converted instanceof Enum<?> constant) ? constant.name() : String.valueOf(converted);
	}

	private void checkList(String source, @Nullable Object value) {
		JoinedList list = this.lists.get(source);
		Collection<?> elements = (list != null) ? UnstableText.elements(value) : null;
		if (list != null && elements != null && elements.stream().anyMatch(CharSequence.class::isInstance)
				&& list.recent().collides(elements.stream().map(String::valueOf).toList(), list.separator())) {
			this.site.confirmation()
				.requireForCall(() -> "Other elements of " + source + " have produced the same text in an earlier call,"
						+ " because they contain the separator '" + list.separator() + "'." + DUPLICATE + "Use "
						+ source + " itself as a separate part of the key.");
		}
	}

	private record Concatenation(List<Operand> operands, String remedy, RecentTexts recent) {
	}

	private record JoinedList(String separator, RecentTexts recent) {
	}

}
