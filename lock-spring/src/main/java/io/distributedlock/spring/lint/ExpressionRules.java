package io.distributedlock.spring.lint;

import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Attribute;
import io.distributedlock.spring.expression.Confirmation;
import io.distributedlock.spring.expression.ExpressionCheck;
import io.distributedlock.spring.expression.ExpressionCheck.Mistake;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.ExpressionText;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import io.distributedlock.spring.expression.InvalidExpression;
import io.distributedlock.spring.expression.KeyConcatenation;
import io.distributedlock.spring.expression.Literals;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.expression.LockExpressionParser;
import io.distributedlock.spring.expression.PrintedDates;
import io.distributedlock.spring.expression.StaticTypes;
import io.distributedlock.spring.expression.Sums;

import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.StringLiteral;

/**
 * Finds the probable mistakes in the expressions of one method.
 */
final class ExpressionRules {

	private final ExpressionSite site;

	private final Corrections corrections;

	// False while a proposal is tried, which needs no proposals of its own.
	private final boolean suggests;

	ExpressionRules(ExpressionSite site, boolean suggests) {
		this.site = site;
		this.corrections = new Corrections(site);
		this.suggests = suggests;
	}

	/**
	 * Checks an expression.
	 * @return the warnings
	 * @throws AnnotationProblem if startup must fail
	 */
	List<AnnotationProblem> check(Attribute attribute, LockExpression expression) {
		List<AnnotationProblem> warnings = new ArrayList<>();
		String written = expression.toString();
		if (expression.analysis().plain()) {
			checkConstant(attribute, written, expression.analysis().prefix());
		}
		String source = expression.analysis().source();
		SpelNode ast = expression.analysis().ast();
		ExpressionCheck check = expression.analysis().check();
		if (source != null && ast != null && check != null) {
			check.doubts().forEach((doubt) -> warnings.add(problem(attribute, written, doubt, Stream.empty())));
			if (attribute != Attribute.CONDITION) {
				checkType(attribute, written, source, check.type(), expression.argument()).ifPresent(warnings::add);
				Sums sums = new Sums(ast, check);
				if (sums.isDeclared()) {
					reject(attribute, written, new Mistake(Sums.PROBLEM, ""), sums.separated(source));
				}
				checkDates(attribute, written, source, PrintedDates.findDeclared(ast, check, this.site.beans()));
			}
			checkLiterals(attribute, written, source, ast).ifPresent(warnings::add);
		}
		return warnings;
	}

	String remedy(InvalidExpression invalid) {
		Stream<String> proposals = this.corrections.proposals(invalid.text);
		if (invalid.corrected != null) {
			// In order-#id, the first word is text even if a parameter has its name.
			proposals = Stream.concat(proposals.filter((proposal) -> proposal.contains("#{")),
					Stream.of(invalid.corrected));
		}
		return action(invalid.attribute, proposals, invalid.action());
	}

	private void checkConstant(Attribute attribute, String written, String text) {
		String resembled = this.corrections.resembled(text);
		if (resembled != null) {
			throw problem(attribute, written,
					new Mistake(
							"looks like a parameter or a property of one, but without # it would be the same"
									+ " constant for all calls.",
							"For a constant, write " + attribute.assign(ExpressionText.quote(text)) + "."),
					Stream.concat(Stream.of(resembled),
							this.corrections.examples().filter((example) -> example.startsWith(resembled + "."))));
		}
		if (Corrections.resemblesUser(text)) {
			reject(attribute, written, new Mistake("is a constant, not the current user, so all users share one lock.",
					"Alternatively, and always in WebFlux, add the parameter 'Principal principal' and use #principal.name."),
					Corrections.CURRENT_USER);
		}
		String positional = this.corrections.positional(text);
		if (positional != null) {
			reject(attribute, written,
					new Mistake("looks like the position of a parameter, but is the same constant for all calls.", ""),
					positional);
		}
	}

	private void checkDates(Attribute attribute, String written, String source, List<SpelNode> dates) {
		String corrected = source;
		for (SpelNode date : dates) {
			corrected = corrected.replaceAll(Pattern.quote(date.toStringAST()) + "(?![\\w.])", "$0.time");
		}
		if (!dates.isEmpty()) {
			reject(attribute, written,
					new Mistake("concatenates a java.util.Date, whose text depends on the time zone of the JVM.",
							"The property .time of a date is the same on all instances."),
					corrected);
		}
	}

	private Optional<AnnotationProblem> checkType(Attribute attribute, String written, String source,
			ResolvableType type, int argument) {
		Class<?> declared = (argument >= 0) ? this.site.variables().type(argument) : Object.class;
		if (attribute == Attribute.LOCK_ALL && Map.class.isAssignableFrom(declared)) {
			throw problem(attribute, written, new Mistake("is a map, not a collection of keys.", ""),
					Stream.of(source + ".keySet()"));
		}
		ResolvableType element = (attribute == Attribute.LOCK_ALL) ? StaticTypes.element(type) : null;
		Class<?> unusable = StaticTypes.findUnusable((element != null) ? element : type, this.site.beans());
		if (unusable == null) {
			if (declared != BigDecimal.class || this.site.beans().mayConvert(declared)) {
				return Optional.empty();
			}
			return Optional.of(problem(attribute, written,
					new Mistake("is a BigDecimal, so 42 and 42.00 are different locks.", ""),
					Stream.of(source + ".stripTrailingZeros().toPlainString()")));
		}
		Class<?> raw = type.toClass();
		AnnotationProblem problem = problem(attribute, written,
				new Mistake(
						((unusable == raw) ? "is a " : "contains a ") + unusable.getSimpleName()
								+ ", which has no string representation that is the same on all instances.",
						"Declare a LockKeyConverter<" + unusable.getSimpleName() + "> bean to use this type in a key."),
				this.corrections.narrowed(source, type));
		// Released versions start with any other expression, and a subclass may be
		// usable.
		if (source.matches("(#root\\.)?target") || (element == null && (Modifier.isFinal(declared.getModifiers())
				|| Collection.class.isAssignableFrom(declared) || Map.class.isAssignableFrom(declared)))) {
			throw problem;
		}
		return Optional.of(problem);
	}

	private Optional<AnnotationProblem> checkLiterals(Attribute attribute, String written, String source,
			SpelNode ast) {
		String corrected = source;
		boolean variable = false;
		for (SpelNode node : KeyConcatenation.nodes(ast).filter(StringLiteral.class::isInstance).toList()) {
			String literal = Literals.valueOf(node);
			List<Segment> segments = ExpressionText.segments(this.site.variables().asTemplate(literal));
			// In a concatenation, braces around a word are usually a hash tag of Redis.
			if ((node == ast || literal.contains("#") || literal.contains("${"))
					&& segments.stream().anyMatch((segment) -> segment.kind() != Kind.TEXT)) {
				variable |= segments.stream().anyMatch((segment) -> segment.kind() == Kind.EXPRESSION);
				String replacement = ExpressionText.concatenate(segments, (placeholder) -> placeholder);
				corrected = corrected.replace(source.substring(node.getStartPosition(), node.getEndPosition()),
						(node == ast) ? replacement : "(" + replacement + ")");
			}
		}
		if (corrected.equals(source)) {
			return Optional.empty();
		}
		Mistake mistake = new Mistake(
				"has a " + (variable ? "variable" : "placeholder") + " inside quotes, where it is not evaluated.", "");
		if (variable && attribute != Attribute.CONDITION) {
			reject(attribute, written, mistake, corrected);
			return Optional.empty();
		}
		return Optional.of(problem(attribute, written, mistake, Stream.of(corrected)));
	}

	// Rejects a valid key that is probably a mistake, unless the annotation confirms it.
	private void reject(Attribute attribute, String written, Mistake mistake, String proposal) {
		this.site.confirmation().requireAtStartup(() -> problem(attribute, written, mistake, Stream.of(proposal)));
	}

	private AnnotationProblem problem(Attribute attribute, String text, Mistake mistake, Stream<String> proposals) {
		return new AnnotationProblem("the " + attribute + " \"" + text + "\" " + mistake.getMessage(),
				action(attribute, proposals, mistake.advice()));
	}

	/**
	 * Returns the first proposal that works or, without one, a working example.
	 */
	private String action(Attribute attribute, Stream<String> proposals, String advice) {
		Optional<String> proposal = firstValid(attribute, proposals);
		if (proposal.isPresent()) {
			return ("Write " + attribute.assign(proposal.get()) + ". " + advice).trim();
		}
		Optional<String> example = (attribute != Attribute.CONDITION)
				? firstValid(attribute, this.corrections.examples()) : Optional.empty();
		return (advice + example.map((text) -> " A valid example is " + attribute.assign(text) + ".")
			.orElse(advice.isEmpty() ? "Correct the expression, or remove the " + attribute + " attribute." : ""))
			.trim();
	}

	Optional<String> firstValid(Attribute attribute, Stream<String> proposals) {
		return this.suggests ? proposals.filter((proposal) -> isFaultless(attribute, proposal)).findFirst()
				: Optional.empty();
	}

	private boolean isFaultless(Attribute attribute, String text) {
		ExpressionSite strict = this.site.with(Confirmation.missing("", false));
		try {
			return new ExpressionRules(strict, false)
				.check(attribute, new LockExpressionParser(strict).parse(attribute, text))
				.isEmpty();
		}
		catch (AnnotationProblem ex) {
			return false;
		}
	}

}
