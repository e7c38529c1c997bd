package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.Layout.Piece;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ConcurrentLruCache;

/**
 * Decides whether the separators of a concatenation show where its values end. It splits
 * the text of a call by a fixed rule, and accepts the call if that restores its values. A
 * text has only one such result, so two accepted calls with different values have
 * different texts.
 * <p>
 * That rule prefers a split in which no free text contains a separator. Otherwise, free
 * text ends after a UUID or an ISO date or time, or else at the first separator after
 * which the following operands fit.
 */
final class Separators {

	// The class Joint checks adjacent values, so the rule assumes a separator there.
	private static final String JOINT = "\0";

	// A fixed format at the end of the text is not split.
	private static final String FIXED_OR_SHORTEST = "(?:%1$s)\\z|(?!(?:%1$s)\\z)(?:%1$s|.*?)"
		.formatted(Operand.FIXED_FORMAT);

	private static final ConcurrentLruCache<String, Pattern> PATTERNS = new ConcurrentLruCache<>(1024,
			(regex) -> Pattern.compile(regex, Pattern.DOTALL));

	private final List<Operand> operands;

	private final List<Layout> layouts;

	private final List<String> freeTextRules;

	private final KeyBeans beans;

	Separators(List<Operand> operands, KeyBeans beans) {
		this.operands = operands;
		this.beans = beans;
		this.layouts = Layout.all(operands)
			.stream()
			.sorted(Comparator.comparingInt((layout) -> -layout.variables().size()))
			.toList();
		String separators = this.layouts.stream()
			.flatMap(Separators::literals)
			.distinct()
			.collect(Collectors.joining())
			.replaceAll("[\\p{L}\\p{N}]", "");
		// The colon leaves a time to the second rule, whatever the separator is.
		this.freeTextRules = List.of("[^:" + JOINT + Pattern.quote(separators) + "]*?", FIXED_OR_SHORTEST, ".*?");
	}

	private static Stream<String> literals(Layout layout) {
		return layout.pieces()
			.stream()
			.map(Piece::operand)
			.filter(Operand::isLiteral)
			.map((literal) -> literal.choices().getFirst());
	}

	boolean joinsSeveralValues() {
		return this.layouts.getFirst().variables().size() > 1;
	}

	/**
	 * Returns the first value of a call that the rule does not restore.
	 * @param values the values of that call, by their expression
	 * @return its expression, or null if the call is accepted
	 */
	@Nullable String findAmbiguous(Map<String, @Nullable Object> values) {
		Function<Operand, String> texts = (operand) -> operand.isLiteral() ? operand.choices().getFirst()
				: text(values.get(operand.source()));
		Layout actual = Layout.of(this.operands, values);
		StringBuilder text = new StringBuilder();
		List<Span> spans = new ArrayList<>();
		for (int i = 0; i < actual.pieces().size(); i++) {
			Piece piece = actual.pieces().get(i);
			int start = text.append(actual.isJoint(i) ? JOINT : "").length();
			text.append(texts.apply(piece.operand()));
			if (piece.isVariable()) {
				spans.add(new Span(piece.position(), start, text.length()));
			}
		}
		List<Span> restored = split(text.toString(), texts, (operand) -> values.containsKey(operand.source())
				&& !PATTERNS.get(operand.pattern()).matcher(texts.apply(operand)).matches());
		return IntStream.range(0, spans.size())
			.filter((i) -> !restored.contains(spans.get(i)))
			.mapToObj((i) -> actual.variables().get(i).operand().source())
			.findFirst()
			.orElse(null);
	}

	/**
	 * Returns whether the rule restores the elements of a list that a separator joins.
	 */
	static boolean restores(List<String> elements, String separator) {
		// Two-digit elements around a colon are more likely than a time.
		return PATTERNS.get("\\G(\\d\\d(?=:)|" + FIXED_OR_SHORTEST + ")(?:" + Pattern.quote(separator) + "|\\z)")
			.matcher(String.join(separator, elements))
			.results()
			.limit(elements.size())
			.map((element) -> element.group(1))
			.toList()
			.equals(elements);
	}

	private String text(@Nullable Object value) {
		Object converted = (value != null) ? this.beans.convert(value) : null;
		return (converted instanceof Enum<?> constant) ? constant.name() : String.valueOf(converted);
	}

	/**
	 * Applies the rule.
	 * @param irregular tests whether a value lacks the usual format of its type, as with
	 * a custom {@code toString()}. It is then free text.
	 */
	private List<Span> split(String text, Function<Operand, String> texts, Predicate<Operand> irregular) {
		// Each optional value doubles the number of layouts.
		List<Layout> possible = this.layouts.stream()
			.filter((layout) -> literals(layout).allMatch(text::contains))
			.toList();
		for (String freeText : this.freeTextRules) {
			for (Layout layout : possible) {
				Matcher matcher = PATTERNS.get(regex(layout, freeText, texts, irregular)).matcher(text);
				if (matcher.matches()) {
					List<Piece> variables = layout.variables();
					return IntStream.range(0, variables.size())
						.mapToObj(
								(i) -> new Span(variables.get(i).position(), matcher.start(i + 1), matcher.end(i + 1)))
						.toList();
				}
			}
		}
		return List.of();
	}

	// Each free text starts an atomic group, so the search never returns to an earlier
	// one.
	private static String regex(Layout layout, String freeText, Function<Operand, String> texts,
			Predicate<Operand> irregular) {
		StringBuilder regex = new StringBuilder("(?>");
		for (int i = 0; i < layout.pieces().size(); i++) {
			Piece piece = layout.pieces().get(i);
			Operand operand = piece.operand();
			regex.append(layout.isJoint(i) ? JOINT : "");
			if (!piece.isVariable()) {
				regex.append(Pattern.quote(texts.apply(operand)));
			}
			else if (operand.isFreeText() || irregular.test(operand)) {
				regex.append(")(?>(").append(freeText).append(')');
			}
			else {
				regex.append('(').append(operand.pattern()).append(')');
			}
		}
		return regex.append("\\z)").toString();
	}

	private record Span(int position, int start, int end) {
	}

}
