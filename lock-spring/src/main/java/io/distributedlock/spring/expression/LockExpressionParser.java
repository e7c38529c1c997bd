package io.distributedlock.spring.expression;

import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ExpressionCheck.Mistake;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import io.distributedlock.spring.expression.LockExpression.Analysis;
import io.distributedlock.text.KeyForm;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelCompilerMode;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/**
 * Parses the expressions of one method. The first rule that applies determines what a
 * text is:
 * <ol>
 * <li>SpEL, if it is valid as it is written. Released versions read it that way, so
 * {@code 42} and {@code methodName} are expressions, and quoted literals stay unchanged.
 * <li>A constant, if it is plain text apart from its placeholders.
 * <li>SpEL, if it is valid with a literal in place of each placeholder.
 * <li>A template, which is translated to a concatenation.
 * </ol>
 */
public final class LockExpressionParser {

	// Never compiled, because compiled expressions would bypass the checks of keys. The
	// builder that takes this constructor's place is in Spring 7.1 only.
	@SuppressWarnings("deprecation")
	private static final SpelExpressionParser PARSER = new SpelExpressionParser(
			new SpelParserConfiguration(SpelCompilerMode.OFF, LockExpressionParser.class.getClassLoader()));

	private final ExpressionSite site;

	private final Corrections corrections;

	// False while a proposal is tried, which needs no proposals of its own.
	private final boolean suggests;

	public LockExpressionParser(ExpressionSite site) {
		this(site, true);
	}

	private LockExpressionParser(ExpressionSite site, boolean suggests) {
		this.site = site;
		this.corrections = new Corrections(site);
		this.suggests = suggests;
	}

	/**
	 * Parses a part of a key.
	 * @throws AnnotationProblem if the part cannot work
	 */
	public LockExpression parseKeyPart(String text) {
		return parse(Attribute.KEY, text);
	}

	/**
	 * Parses what gives the key of one lock, or a collection or array of keys.
	 * @throws AnnotationProblem if the expression cannot work
	 */
	public LockExpression parseKeys(String text) {
		return parse(Attribute.LOCK_ALL, text);
	}

	/**
	 * Parses a condition.
	 * @throws AnnotationProblem if the expression cannot work
	 */
	public LockExpression parseCondition(String text) {
		return parse(Attribute.CONDITION, text);
	}

	/**
	 * Returns the constant that a part of a key is, or null if it is not plain text.
	 * @throws AnnotationProblem if the part cannot work
	 */
	public @Nullable String plainText(String text) {
		if (!text.contains("${") && !ExpressionText.isPlain(text)) {
			return null;
		}
		Analysis analysis = parseKeyPart(text).analysis();
		return analysis.plain() ? analysis.prefix() : null;
	}

	private LockExpression parse(Attribute attribute, String text) {
		try {
			if (text.isBlank()) {
				throw new AnnotationProblem("a part of the " + attribute + " is blank.", action(attribute,
						Stream.empty(), "Remove the " + attribute + " attribute, or specify an expression."));
			}
			return classify(attribute, text);
		}
		catch (Mistake ex) {
			throw problem(attribute, text, ex, this.corrections.proposals(text));
		}
	}

	private LockExpression classify(Attribute attribute, String written) {
		List<Segment> segments = ExpressionText.segments(written.trim());
		boolean sole = segments.size() == 1 && segments.get(0).kind() == Kind.PLACEHOLDER;
		String text = sole ? resolve(written.trim()) : written;
		if (attribute == Attribute.KEY && text.trim().matches("\\{\\d+}")
				&& !this.corrections.asTemplate(text).equals(text)) {
			throw new Mistake("looks like the position of a parameter, but is the same list for all calls.", "");
		}
		if (attribute != Attribute.CONDITION) {
			if (ExpressionText.isPlain(text) && (sole || !isRootExpression(text))) {
				return constant(attribute, written, text.trim());
			}
			if (!sole && written.contains("${")
					&& segments.stream()
						.allMatch((segment) -> segment.kind() == Kind.PLACEHOLDER
								|| (segment.kind() == Kind.TEXT && ExpressionText.isPlain(segment.text())))) {
				return constant(attribute, written, ExpressionText.replacePlaceholders(written, this::resolve).trim());
			}
		}
		if (!text.contains("#{") || isValid(ExpressionText.replacePlaceholders(text, (placeholder) -> "0"))) {
			return expression(attribute, written, withLiterals(text), false);
		}
		List<Segment> template = ExpressionText.segments(text.trim());
		if (template.stream()
			.anyMatch((segment) -> segment.kind() == Kind.TEXT && (segment.text().contains("#{")
					|| !this.corrections.asTemplate(segment.text()).equals(segment.text())))) {
			throw new Mistake("is a template with a reference that is not enclosed in #{ and }.", "");
		}
		return expression(attribute, written, withLiterals(
				ExpressionText.concatenate(template, (placeholder) -> ExpressionText.quote(resolve(placeholder)))),
				true);
	}

	private String withLiterals(String source) {
		return ExpressionText.replacePlaceholders(source,
				(placeholder) -> ExpressionText.literal(resolve(placeholder)));
	}

	private String resolve(String placeholder) {
		// With a parameter named user, ${user.name} would be the system property.
		if (this.corrections.isParameterPath(placeholder.substring(2, placeholder.length() - 1))) {
			throw new Mistake("has the placeholder " + placeholder + ", which refers to the configuration, but has the"
					+ " name of a parameter.", "");
		}
		try {
			return Objects.requireNonNullElse(this.site.placeholders().resolveStringValue(placeholder), "");
		}
		catch (IllegalArgumentException ex) {
			throw new AnnotationProblem("the placeholder " + placeholder + " is not set.",
					ex.getMessage() + ". Set the property, or specify a default as in ${name:default}.");
		}
	}

	// Plain text that consists of literals and the properties of released versions.
	private boolean isRootExpression(String text) {
		try {
			SpelNode ast = syntax(text).getAST();
			return new ExpressionCheck(this.site, text, ast).bareParameters().isEmpty()
					&& !text.matches("(?s).*(?<![.\\w])(target|method(?!\\.name\\b))\\b.*");
		}
		catch (Mistake ex) {
			return false;
		}
	}

	private LockExpression constant(Attribute attribute, String written, String text) {
		if (text.isEmpty()) {
			throw new Mistake("is blank after its placeholders are resolved.", "Set the property to a value.");
		}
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
		return new LockExpression(written, this.site, (target, arguments) -> text,
				new Analysis(ExpressionText.quote(text), -1, text, true, List.of(), Set.of(), List.of()));
	}

	// Rejects a valid key that is probably a mistake, unless the annotation confirms it.
	private void reject(Attribute attribute, String written, Mistake mistake, String proposal) {
		this.site.confirmation().requireAtStartup(() -> problem(attribute, written, mistake, Stream.of(proposal)));
	}

	private LockExpression expression(Attribute attribute, String written, String source, boolean template) {
		SpelExpression parsed = syntax(source);
		ExpressionCheck check = new ExpressionCheck(this.site, source, parsed.getAST());
		String corrected = check.correctedSource();
		if (!template && !check.bareParameters().isEmpty()) {
			throw problem(attribute, written,
					new Mistake("uses the parameter '" + check.bareParameters().get(0) + "' without #.", ""),
					// In order-#id, the first word is text even if a parameter has its
					// name.
					Stream.concat(this.corrections.proposals(written).filter((proposal) -> proposal.contains("#{")),
							Stream.of(corrected)));
		}
		SpelExpression expression = corrected.equals(source) ? parsed : syntax(corrected);
		check.copyTypes(parsed.getAST(), expression.getAST());
		return analyze(attribute, written, expression, check);
	}

	private LockExpression analyze(Attribute attribute, String written, SpelExpression expression,
			ExpressionCheck check) {
		String source = expression.getExpressionString();
		SpelNode ast = expression.getAST();
		Integer argument = (ast instanceof VariableReference && !ast.toStringAST().matches("#(root|this)"))
				? this.site.variables().index(ast.toStringAST().substring(1)) : null;
		List<AnnotationProblem> warnings = new ArrayList<>();
		check.doubts().forEach((doubt) -> warnings.add(problem(attribute, written, doubt, Stream.empty())));
		Sums sums = new Sums(ast, check);
		if (attribute != Attribute.CONDITION) {
			checkType(attribute, written, source, check.type(), argument).ifPresent(warnings::add);
			if (sums.isDeclared()) {
				reject(attribute, written, new Mistake(Sums.PROBLEM, ""), sums.separated(source));
			}
			checkDates(attribute, written, source, PrintedDates.findDeclared(ast, check, this.site.beans()));
		}
		checkLiterals(attribute, written, source, ast).ifPresent(warnings::add);
		List<KeyForm> forms = this.site.confirmation().given() ? List.of()
				: new DeclaredForms(check, this.site.beans()).find(attribute, ast);
		return new LockExpression(written, this.site, PropertyPath.of(expression, this.site, attribute, sums),
				new Analysis(source, (argument != null) ? argument : -1, Literals.prefix(ast), false,
						List.copyOf(warnings), check.types(), forms));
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

	private static boolean isValid(String source) {
		try {
			syntax(source);
			return true;
		}
		catch (Mistake ex) {
			return false;
		}
	}

	private static SpelExpression syntax(String source) {
		try {
			return PARSER.parseRaw(source);
		}
		catch (ParseException | IllegalStateException | IllegalArgumentException ex) {
			throw new Mistake("is not a valid expression: " + ex.getMessage() + ".",
					"A variable is written as #name, and literal text in single quotes.");
		}
	}

	private Optional<AnnotationProblem> checkType(Attribute attribute, String written, String source,
			ResolvableType type, @Nullable Integer argument) {
		Class<?> declared = (argument != null) ? this.site.variables().type(argument) : Object.class;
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
			List<Segment> segments = ExpressionText.segments(this.corrections.asTemplate(literal));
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
		return this.suggests ? proposals.filter((proposal) -> tryParse(attribute, proposal) != null).findFirst()
				: Optional.empty();
	}

	private @Nullable LockExpression tryParse(Attribute attribute, String text) {
		try {
			LockExpression expression = new LockExpressionParser(this.site.with(Confirmation.missing("", false)), false)
				.parse(attribute, text);
			return expression.analysis().warnings().isEmpty() ? expression : null;
		}
		catch (AnnotationProblem ex) {
			return null;
		}
	}

}
