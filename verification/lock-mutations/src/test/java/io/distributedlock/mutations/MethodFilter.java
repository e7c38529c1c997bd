package io.distributedlock.mutations;

import java.util.Collection;
import java.util.regex.Pattern;

import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptorFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/**
 * Limits PIT, which selects only whole classes, to the code that the regular expression
 * in {@code lock.mutations} matches. The text to match is {@code Class.method:line}. A
 * lambda belongs to its enclosing method. Calls of the methods whose names match
 * {@code lock.mutations.kept-calls} are never removed.
 */
public final class MethodFilter implements MutationInterceptorFactory, MutationInterceptor {

	private final Pattern selection = Pattern.compile(System.getProperty("lock.mutations", ".*"));

	private final Pattern keptCall = Pattern
		.compile("removed call to .*::(" + System.getProperty("lock.mutations.kept-calls", "") + ")");

	@Override
	public Collection<MutationDetails> intercept(Collection<MutationDetails> mutations, Mutater mutater) {
		return mutations.stream()
			.filter((mutation) -> this.selection.matcher(location(mutation)).matches())
			.filter((mutation) -> !this.keptCall.matcher(mutation.getDescription()).matches())
			.toList();
	}

	private static String location(MutationDetails mutation) {
		String type = mutation.getClassName().getNameWithoutPackage().asJavaName().replaceAll("\\$.*", "");
		return type + "." + mutation.getMethod().replaceAll("^lambda\\$|\\$\\d+$", "") + ":" + mutation.getLineNumber();
	}

	@Override
	public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
		return this;
	}

	@Override
	public Feature provides() {
		return Feature.named("methods").withOnByDefault(true).withDescription(description());
	}

	@Override
	public String description() {
		return "Selects the methods to mutate";
	}

	@Override
	public InterceptorType type() {
		return InterceptorType.FILTER;
	}

	@Override
	public void begin(ClassTree type) {
	}

	@Override
	public void end() {
	}

}
