package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.util.StringUtils;

/**
 * The variables that expressions on one method may use, and which argument each one
 * means.
 */
public final class MethodVariables {

	private static final ParameterNameDiscoverer DISCOVERER = new DefaultParameterNameDiscoverer();

	private static final Pattern POSITION = Pattern.compile("#([pa]\\d+)\\b");

	private static final Pattern ACCESSOR = Pattern.compile("\\.(get(?=[A-Z]))?(\\w+)\\(\\)");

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

	@Nullable Integer index(String name) {
		return this.indexes.get(name);
	}

	List<String> names() {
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
	boolean areUnnamed() {
		return this.types.length > 0 && this.names.isEmpty();
	}

	Class<?> type(int index) {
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

}
