package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import org.jspecify.annotations.Nullable;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.util.StringUtils;

/**
 * The variables that expressions on one method may use, and which argument each one
 * means.
 */
public final class MethodVariables {

	public static final String NAME = "\\p{L}[\\p{L}\\p{N}_]*";

	private static final ParameterNameDiscoverer DISCOVERER = new DefaultParameterNameDiscoverer();

	private static final Pattern POSITION = Pattern.compile("#([pa]\\d+)\\b");

	private static final Pattern ACCESSOR = Pattern.compile("\\.(get(?=[A-Z]))?(\\w+)\\(\\)");

	// {id}, {#id}, ${id} or {0}, or else #id with its properties.
	private static final Pattern REFERENCE = Pattern
		.compile("\\$?\\{#?([\\p{L}\\p{N}_.()]+)}|#(" + NAME + ")((\\??\\." + NAME + "(\\(\\))?|\\[[^\\]]+])*)");

	private final Map<String, Integer> indexes = new HashMap<>();

	private final Set<String> names = new TreeSet<>();

	private final Class<?>[] types;

	/**
	 * Finds the variables.
	 * @param methods the same method in the class and in its supertypes; where parameters
	 * are named differently, all names work and later ones win
	 */
	public MethodVariables(List<Method> methods) {
		this.types = methods.get(0).getParameterTypes();
		for (int i = 0; i < this.types.length; i++) {
			this.indexes.put("p" + i, i);
			this.indexes.put("a" + i, i);
		}
		for (Method method : methods) {
			@Nullable String @Nullable [] found = DISCOVERER.getParameterNames(method);
			for (int i = 0; found != null && i < found.length; i++) {
				String name = found[i];
				if (name != null) {
					this.indexes.put(name, i);
					this.names.add(name);
				}
			}
		}
	}

	public @Nullable Integer index(String name) {
		return this.indexes.get(name);
	}

	public List<String> names() {
		return List.copyOf(this.names);
	}

	/**
	 * Returns an expression in one spelling, so that {@code #p0.getId()} equals
	 * {@code #order.id}.
	 */
	public String normalize(String source) {
		String compact = source.replaceAll("\\s|\\?(?=\\.)", "").replaceAll("(#root\\.|#)?\\bargs\\[(\\d+)]", "#p$2");
		String named = POSITION.matcher(compact)
			.replaceAll((match) -> Matcher.quoteReplacement("#" + nameOf(match.group(1))));
		return ACCESSOR.matcher(named).replaceAll((match) -> "." + StringUtils.uncapitalize(match.group(2)));
	}

	private String nameOf(String position) {
		Integer index = index(position);
		return this.names.stream().filter((name) -> Objects.equals(index(name), index)).findFirst().orElse(position);
	}

	/**
	 * Returns whether the method has parameters whose names were not compiled in.
	 */
	public boolean areUnnamed() {
		return this.types.length > 0 && this.names.isEmpty();
	}

	public Class<?> type(int index) {
		return this.types[index];
	}

	/**
	 * Says what to type instead of an unknown variable.
	 */
	String advice() {
		if (this.types.length == 0) {
			return "The method has no parameters. You can use #root.methodName and #root.targetClass.";
		}
		if (this.names.isEmpty()) {
			return "The class was compiled without parameter names. Compile with -parameters, or use #p0"
					+ ((this.types.length > 1) ? " to #p" + (this.types.length - 1) : "") + ".";
		}
		return "Use one of #" + String.join(", #", this.names) + ".";
	}

	public Class<?> typeOf(String parameter) {
		return type(Objects.requireNonNull(index(parameter)));
	}

	/**
	 * Returns whether a path such as {@code user.name} is a parameter or its property.
	 */
	public boolean isParameterPath(String path) {
		String[] names = path.split("\\.", -1);
		return index(names[0]) != null && (names.length == 1 || (names.length == 2
				&& StaticTypes.properties(typeOf(names[0])).contains(names[1].replace("()", ""))));
	}

	/**
	 * Converts text with references, such as {@code order:#id}, to a template.
	 * @return the template, which equals the text if there is no reference to a parameter
	 */
	public String asTemplate(String text) {
		StringBuilder template = new StringBuilder();
		for (Segment segment : ExpressionText.segments(text)) {
			template.append((segment.kind() == Kind.EXPRESSION) ? "#{" + withHash(segment.text()) + "}"
					: REFERENCE.matcher(segment.text()).replaceAll((match) -> Matcher.quoteReplacement(embed(match))));
		}
		return template.toString();
	}

	private String withHash(String expression) {
		return (index(expression.split("\\.", -1)[0]) != null) ? "#" + expression : expression;
	}

	private String embed(MatchResult match) {
		String braced = match.group(1);
		if (braced != null) {
			String path = braced.matches("\\d+") ? "p" + braced : braced;
			return isParameterPath(path) ? "#{#" + path + "}" : match.group();
		}
		String name = match.group(2);
		if (name.equals("root") || index(name) != null) {
			return "#{" + match.group() + "}";
		}
		// In #a_#b, the underscore is a separator.
		int end = name.indexOf('_');
		return (end > 0 && index(name.substring(0, end)) != null)
				? "#{#" + name.substring(0, end) + "}" + name.substring(end) + match.group(3) : match.group();
	}

}
