package io.distributedlock.spring.expression;

import java.util.List;
import java.util.Objects;

import io.distributedlock.spring.expression.ExpressionCheck.Mistake;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import io.distributedlock.spring.expression.LockExpression.Analysis;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelCompilerMode;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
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
	static final SpelParserConfiguration CONFIGURATION = new SpelParserConfiguration(SpelCompilerMode.OFF,
			LockExpressionParser.class.getClassLoader());

	private static final SpelExpressionParser PARSER = new SpelExpressionParser(CONFIGURATION);

	private final ExpressionSite site;

	public LockExpressionParser(ExpressionSite site) {
		this.site = site;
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

	public LockExpression parse(Attribute attribute, String text) {
		try {
			if (text.isBlank()) {
				throw new Mistake("is blank.", "Remove the " + attribute + " attribute, or specify an expression.");
			}
			return classify(attribute, text);
		}
		catch (Mistake ex) {
			throw new InvalidExpression(this.site, attribute, text, ex, null);
		}
	}

	private LockExpression classify(Attribute attribute, String written) {
		List<Segment> segments = ExpressionText.segments(written.trim());
		boolean sole = segments.size() == 1 && segments.get(0).kind() == Kind.PLACEHOLDER;
		String text = sole ? resolve(written.trim()) : written;
		if (attribute == Attribute.KEY && text.trim().matches("\\{\\d+}")
				&& !this.site.variables().asTemplate(text).equals(text)) {
			throw new Mistake("looks like the position of a parameter, but is the same list for all calls.", "");
		}
		if (attribute != Attribute.CONDITION) {
			if (ExpressionText.isPlain(text) && (sole || !isRootExpression(text))) {
				return constant(written, text.trim());
			}
			if (!sole && written.contains("${")
					&& segments.stream()
						.allMatch((segment) -> segment.kind() == Kind.PLACEHOLDER
								|| (segment.kind() == Kind.TEXT && ExpressionText.isPlain(segment.text())))) {
				return constant(written, ExpressionText.replacePlaceholders(written, this::resolve).trim());
			}
		}
		if (!text.contains("#{") || isValid(ExpressionText.replacePlaceholders(text, (placeholder) -> "0"))) {
			return expression(attribute, written, withLiterals(text), false);
		}
		List<Segment> template = ExpressionText.segments(text.trim());
		if (template.stream()
			.anyMatch((segment) -> segment.kind() == Kind.TEXT && (segment.text().contains("#{")
					|| !this.site.variables().asTemplate(segment.text()).equals(segment.text())))) {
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
		if (this.site.variables().isParameterPath(placeholder.substring(2, placeholder.length() - 1))) {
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

	private LockExpression constant(String written, String text) {
		if (text.isEmpty()) {
			throw new Mistake("is blank after its placeholders are resolved.", "Set the property to a value.");
		}
		return new LockExpression(written, this.site, (target, arguments) -> text,
				new Analysis(ExpressionText.quote(text), -1, text, true, null, null));
	}

	private LockExpression expression(Attribute attribute, String written, String source, boolean template) {
		SpelExpression parsed = syntax(source);
		ExpressionCheck check = new ExpressionCheck(this.site, source, parsed.getAST());
		String corrected = check.correctedSource();
		if (!template && !check.bareParameters().isEmpty()) {
			throw new InvalidExpression(this.site, attribute, written,
					new Mistake("uses the parameter '" + check.bareParameters().get(0) + "' without #.", ""),
					corrected);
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
		return new LockExpression(written, this.site,
				PropertyPath.of(expression, this.site, attribute, new Sums(ast, check)),
				new Analysis(source, (argument != null) ? argument : -1, Literals.prefix(ast), false, ast, check));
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

}
