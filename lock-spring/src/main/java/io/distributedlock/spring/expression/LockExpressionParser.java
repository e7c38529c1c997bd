package io.distributedlock.spring.expression;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ExpressionCheck.Mistake;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import io.distributedlock.spring.expression.LockExpression.Analysis;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelCompilerMode;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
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
	 * Finds an expression in the name of a lock, where it is not evaluated.
	 * @param key the parts of the key as they are written, or null if the annotation has
	 * an attribute that excludes a key
	 */
	public Optional<AnnotationProblem> checkName(String name, @Nullable List<String> key) {
		List<Segment> segments = ExpressionText.segments(this.corrections.asTemplate(name));
		List<String> parts = segments.stream()
			.filter((segment) -> segment.kind() == Kind.EXPRESSION)
			.map(Segment::text)
			.toList();
		if (parts.isEmpty() && !name.matches("#\\p{L}.*")) {
			return Optional.empty();
		}
		String fixed = parts.isEmpty() ? ""
				: segments.stream()
					.filter((segment) -> segment.kind() == Kind.TEXT)
					.map(Segment::text)
					.collect(Collectors.joining())
					.replaceAll("^[^\\p{L}\\p{N}]+|[^\\p{L}\\p{N}]+$", "");
		List<String> moved = Stream.concat(parts.stream(), parts.isEmpty() ? Stream.of(name) : Stream.empty())
			.flatMap((part) -> firstValid(Attribute.KEY,
					Stream.of(Stream.of(part), this.corrections.proposals(part), this.corrections.examples())
						.flatMap((proposals) -> proposals))
				.stream())
			.toList();
		List<String> all = (key != null) ? Stream.concat(moved.stream(), key.stream()).distinct().toList() : List.of();
		// Methods that share this name must still share the suggested one.
		String words = name.replaceAll("[^\\p{L}\\p{N}]+", "-").replaceAll("^-|-$", "");
		return Optional.of(new AnnotationProblem("the name \"" + name
				+ "\" contains an expression, but names are not evaluated, so all calls use the" + " same name.",
				write(fixed.isEmpty() ? (words.isEmpty() ? "lock" : words) : fixed, all)));
	}

	/**
	 * Finds a constant lock that was probably meant as the prefix of a key.
	 * @param constants the name, if there is one, and the plain text of each key part
	 */
	public Optional<AnnotationProblem> checkPrefix(List<String> constants) {
		List<String> trimmed = constants.stream().map((text) -> text.replaceAll("(?<=[^-:_./])[-:_./]+$", "")).toList();
		if (this.site.method().getParameterCount() == 0 || trimmed.equals(constants)) {
			return Optional.empty();
		}
		String prefix = constants.stream().filter((text) -> !trimmed.contains(text)).findFirst().orElse("");
		List<String> key = Stream
			.concat(trimmed.stream().skip(1).map(ExpressionText::quote),
					firstValid(Attribute.KEY, this.corrections.examples()).stream())
			.toList();
		return Optional.of(new AnnotationProblem(
				"\"" + prefix + "\" ends with a separator like a prefix, but nothing is appended to it, so all calls"
						+ " share one lock.",
				write(trimmed.get(0), key) + " Use the argument that identifies what is locked. If all calls should"
						+ " share one lock, only remove the separator."));
	}

	private static String write(String name, List<String> key) {
		String parts = key.stream().map((part) -> "\"" + part + "\"").collect(Collectors.joining(", "));
		return "Write name = \"" + name + "\""
				+ (key.isEmpty() ? "" : ", key = " + ((key.size() == 1) ? parts : "{ " + parts + " }")) + ".";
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
		List<AnnotationProblem> warnings = Corrections.resemblesUser(text) ? List
			.of(problem(attribute, written, new Mistake(
					"is a constant, not the current user, so all users share one lock.",
					"Alternatively, and always in WebFlux, add the parameter 'Principal principal' and use #principal.name."),
					Stream.of(Corrections.CURRENT_USER)))
				: List.of();
		return new LockExpression(written, this.site, (target, arguments) -> text,
				new Analysis(ExpressionText.quote(text), -1, text, true, warnings, Set.of()));
	}

	private LockExpression expression(Attribute attribute, String written, String source, boolean template) {
		ExpressionCheck check = new ExpressionCheck(this.site, source, syntax(source).getAST());
		String corrected = check.correctedSource();
		if (!template && !check.bareParameters().isEmpty()) {
			throw problem(attribute, written,
					new Mistake("uses the parameter '" + check.bareParameters().get(0) + "' without #.", ""),
					// In order-#id, the first word is text even if a parameter has its
					// name.
					Stream.concat(this.corrections.proposals(written).filter((proposal) -> proposal.contains("#{")),
							Stream.of(corrected)));
		}
		SpelExpression expression = syntax(corrected);
		SpelNode ast = expression.getAST();
		Integer argument = (ast instanceof VariableReference && !ast.toStringAST().matches("#(root|this)"))
				? this.site.variables().index(ast.toStringAST().substring(1)) : null;
		List<AnnotationProblem> warnings = new ArrayList<>();
		check.doubts().forEach((doubt) -> warnings.add(problem(attribute, written, doubt, Stream.empty())));
		if (attribute != Attribute.CONDITION) {
			checkType(attribute, written, corrected, check.type(), argument).ifPresent(warnings::add);
		}
		checkLiterals(attribute, written, corrected, ast).ifPresent(warnings::add);
		return new LockExpression(written, this.site, PropertyPath.of(expression, this.site, attribute),
				new Analysis(corrected, (argument != null) ? argument : -1, prefix(ast), false, List.copyOf(warnings),
						check.types()));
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
			Class<?> part = ((element != null) ? element : type).toClass();
			if (this.suggests && !this.site.beans().mayConvert(part)) {
				this.site.beans().entities().check(part, this.site);
			}
			return Optional.empty();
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
		for (SpelNode node : KeyConcatenation.nodes(ast).filter(StringLiteral.class::isInstance).toList()) {
			String literal = text(node);
			List<Segment> segments = ExpressionText.segments(this.corrections.asTemplate(literal));
			if (literal.matches("(?s).*(#|\\$\\{).*")
					&& segments.stream().anyMatch((segment) -> segment.kind() != Kind.TEXT)) {
				String replacement = ExpressionText.concatenate(segments, (placeholder) -> placeholder);
				corrected = corrected.replace(source.substring(node.getStartPosition(), node.getEndPosition()),
						(node == ast) ? replacement : "(" + replacement + ")");
			}
		}
		return corrected.equals(source) ? Optional.empty()
				: Optional.of(problem(attribute, written,
						new Mistake("has a variable or placeholder inside quotes, where it is not evaluated.", ""),
						Stream.of(corrected)));
	}

	private static String text(SpelNode literal) {
		return String.valueOf(((StringLiteral) literal).getLiteralValue().getValue());
	}

	// The leftmost literal of 'a' + x, 'a'.concat(x) and T(String).format('a%s', x).
	private static String prefix(SpelNode node) {
		if (node instanceof StringLiteral) {
			return text(node);
		}
		if (node instanceof CompoundExpression && node.getChild(1) instanceof MethodReference call
				&& call.getName().matches("format|formatted") && call.getChildCount() > 0) {
			return prefix(call.getName().equals("format") ? call.getChild(0) : node.getChild(0)).split("[%{]", -1)[0];
		}
		return (node instanceof OpPlus || node instanceof CompoundExpression) ? prefix(node.getChild(0)) : "";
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

	private Optional<String> firstValid(Attribute attribute, Stream<String> proposals) {
		return this.suggests ? proposals.filter((proposal) -> tryParse(attribute, proposal) != null).findFirst()
				: Optional.empty();
	}

	private @Nullable LockExpression tryParse(Attribute attribute, String text) {
		try {
			LockExpression expression = new LockExpressionParser(this.site, false).parse(attribute, text);
			return expression.analysis().warnings().isEmpty() ? expression : null;
		}
		catch (AnnotationProblem ex) {
			return null;
		}
	}

}
