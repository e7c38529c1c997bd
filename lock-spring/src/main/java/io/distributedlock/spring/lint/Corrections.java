package io.distributedlock.spring.lint;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.ExpressionText;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.LockExpressionRoot;
import io.distributedlock.spring.expression.MethodVariables;
import io.distributedlock.spring.expression.StaticTypes;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;

/**
 * Proposes what the author of a wrong expression may have meant. A proposal is suggested
 * only after it has passed all checks.
 */
final class Corrections {

	static final String CURRENT_USER = "T(org.springframework.security.core.context.SecurityContextHolder)"
			+ ".getContext().authentication.name";

	private static final Pattern PATH = Pattern.compile(MethodVariables.NAME + "(\\." + MethodVariables.NAME + ")*");

	private static final Pattern VARIABLE = Pattern.compile("#(" + MethodVariables.NAME + ")");

	private static final Pattern FORMULA = Pattern.compile("%\\s*\\w|\\?[:.]|[=!]=| [*?<>] | [-/] \\d");

	// Only known properties, because authentication.cleanup is an ordinary constant.
	private static final Pattern USER = Pattern.compile("(^|[:+ ])(authentication\\.(name|principal|details)"
			+ "|principal\\.(id|name|username|user|email|subject|claims|attributes|\\w+(Id|Name)))($|[.:+ ])");

	// The name that the compiler gives a parameter, or one of MyBatis, which counts from
	// 1.
	private static final Pattern POSITION = Pattern
		.compile("(?<![\\p{L}\\p{N}])\\$?(args?|param)(\\d)((\\." + MethodVariables.NAME + ")*)(?![\\p{L}\\p{N}])");

	private final ExpressionSite site;

	private final MethodVariables variables;

	Corrections(ExpressionSite site) {
		this.site = site;
		this.variables = site.variables();
	}

	/**
	 * Returns whether plain text resembles an expression of Spring Security for the user.
	 */
	static boolean resemblesUser(String text) {
		return USER.matcher(text).find();
	}

	/**
	 * Returns the expression for plain text that names a parameter by its position, such
	 * as {@code arg0}.
	 * @return the expression, or null if the text names none
	 */
	@Nullable String positional(String text) {
		Matcher matcher = POSITION.matcher(text);
		if (this.site.method().getParameterCount() == 0 || !matcher.find()) {
			return null;
		}
		return matcher.matches() ? variableAt(matcher) : matcher.replaceAll((match) -> "#{" + variableAt(match) + "}");
	}

	private static String variableAt(MatchResult match) {
		int position = Integer.parseInt(match.group(2));
		return "#p" + (match.group(1).equals("param") ? Math.max(0, position - 1) : position) + match.group(3);
	}

	/**
	 * Returns the expression that plain text resembles.
	 * @return the expression, or null if the text names no parameter and no property of a
	 * parameter
	 */
	@Nullable String resembled(String text) {
		if (PATH.matcher(text).matches()) {
			String first = text.split("\\.")[0];
			if (this.variables.index(first) != null) {
				return "#" + text;
			}
			if (this.variables.areUnnamed() && text.matches("id|[a-z]+[A-Z][A-Za-z]*")) {
				return "#p0";
			}
			return ownerOf(first).map((owner) -> "#" + owner + "." + text).orElse(withParameters(text));
		}
		// In order:orderId, but not in task:run, a segment is unlikely to be a word.
		String embedded = Arrays.stream(text.split(":", -1))
			.map((part) -> (part.matches(".*[$.\\p{Lu}].*") && this.variables.isParameterPath(part.replace("$", "")))
					? "#{#" + part.replace("$", "") + "}" : part)
			.collect(Collectors.joining(":"));
		if (!embedded.equals(text)) {
			return embedded;
		}
		List<String> parts = Arrays.stream(text.split("[+,]")).map(String::trim).toList();
		if (parts.size() < 2 || parts.stream().allMatch((part) -> resembled(part) == null) || parts.stream()
			.anyMatch((part) -> withParameters(part) != null && !this.variables.isParameterPath(part))) {
			return withParameters(text);
		}
		return parts.stream()
			.map((part) -> (resembled(part) != null) ? "#{" + resembled(part) + "}" : part)
			.collect(Collectors.joining(":"));
	}

	/**
	 * Marks the parameters in a formula such as {@code id % 16}, or in text such as
	 * {@code order_orderId}. In text, a name in lower case is taken for a word.
	 * @return an expression or a template, or null if the text has no parameter
	 */
	private @Nullable String withParameters(String text) {
		if (this.variables.names().isEmpty()) {
			return null;
		}
		boolean formula = FORMULA.matcher(text).find();
		String names = this.variables.names().stream().map(Pattern::quote).collect(Collectors.joining("|"));
		String marked = Pattern
			.compile("(\\$|(?<![\\p{L}\\p{N}]))(" + names + ")(\\.[\\p{L}\\p{N}]+)?(?![\\p{L}\\p{N}])")
			.matcher(text)
			.replaceAll((match) -> Matcher.quoteReplacement(mark(match, formula)));
		return marked.equals(text) ? null : marked;
	}

	private String mark(MatchResult match, boolean formula) {
		String written = match.group().substring(match.group(1).length());
		if (formula) {
			return "#" + written;
		}
		String path = this.variables.isParameterPath(written) ? written : match.group(2);
		return (match.group(1) + path).matches(".*[$.\\p{Lu}].*")
				? "#{#" + path + "}" + written.substring(path.length()) : match.group();
	}

	private Optional<String> ownerOf(String property) {
		return this.variables.names()
			.stream()
			.filter((name) -> StaticTypes.properties(this.variables.typeOf(name)).contains(property))
			.findFirst();
	}

	/**
	 * Returns proposals for an expression, the likeliest first.
	 */
	Stream<String> proposals(String text) {
		List<String> proposals = new ArrayList<>();
		if (resemblesUser(text.replaceAll("#|\\(\\)|(?<=\\.)get", "")
			.replace(".Name", ".name")
			.replace(".Principal", ".principal"))) {
			proposals.add(CURRENT_USER);
		}
		proposals.add(VARIABLE.matcher(text).replaceAll((match) -> Matcher.quoteReplacement(rename(match.group(1)))));
		String template = this.variables.asTemplate(text);
		// What remains of a broken expression must not become the text of a template.
		if (ExpressionText.segments(template)
			.stream()
			.allMatch((segment) -> segment.kind() != Kind.TEXT
					|| (ExpressionText.isPlain(segment.text()) && !segment.text().matches("\\.|.* .*")))) {
			proposals.add(template);
		}
		if (!text.contains("#") && !text.contains("{") && !text.startsWith("@") && !text.contains("(")) {
			proposals.add(ExpressionText.quote(text));
		}
		return proposals.stream().filter((proposal) -> !proposal.equals(text) && !text.isBlank());
	}

	private String rename(String variable) {
		if (variable.matches("root|this|args|result") || this.variables.index(variable) != null) {
			return "#" + variable;
		}
		if (LockExpressionRoot.PROPERTIES.contains(variable)) {
			return "#root." + variable;
		}
		return "#" + ownerOf(variable).map((owner) -> owner + "." + variable)
			.or(() -> this.variables.names().stream().filter(variable::equalsIgnoreCase).findFirst())
			.orElse((this.variables.names().size() == 1 && !variable.contains("_")) ? this.variables.names().get(0)
					: variable);
	}

	/**
	 * Returns expressions for the properties of a value, or of its elements.
	 */
	Stream<String> narrowed(String text, ResolvableType type) {
		if (text.matches("(#root\\.)?target")) {
			return Stream.of("#root.targetClass");
		}
		if (type.toClass() == Optional.class) {
			return StaticTypes.properties(type.getGeneric(0).toClass())
				.stream()
				.map((property) -> text + ".get()." + property);
		}
		ResolvableType element = StaticTypes.element(type);
		return StaticTypes.properties(((element != null) ? element : type).toClass())
			.stream()
			.map((property) -> text + ((element != null) ? ".![" + property + "]" : "." + property));
	}

	/**
	 * Returns keys that use the parameters of the method.
	 */
	Stream<String> examples() {
		List<String> names = this.variables.areUnnamed() ? List.of("p0") : this.variables.names();
		Stream<String> parameters = names.stream()
			.sorted(Comparator.comparing((String name) -> Objects.requireNonNull(this.variables.index(name))))
			.flatMap(
					(name) -> Stream.concat(
							narrowed("#" + name,
									ResolvableType.forMethodParameter(this.site.method(),
											Objects.requireNonNull(this.variables.index(name)))),
							Stream.of("#" + name)));
		// With keepFor, a constant key would make a job skip its next run.
		return (names.isEmpty() && !this.site.isScheduled()) ? Stream.of("#root.methodName") : parameters;
	}

}
