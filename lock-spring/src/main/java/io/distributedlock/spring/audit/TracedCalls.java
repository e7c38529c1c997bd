package io.distributedlock.spring.audit;

import java.util.List;
import java.util.regex.Pattern;

import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.audit.Value.Known;

/**
 * What the audit knows about the results of calls, and about the arguments that the JDK
 * passes to a lambda. A mutable copy of a collection is not traced, because it can
 * receive other elements.
 */
final class TracedCalls {

	private static final Pattern CONVERSIONS = Pattern
		.compile("java/.*\\.(valueOf|intValue|longValue|toString|parseLong|parseInt|fromString)"
				+ "|kotlin/coroutines/jvm/internal/Boxing\\.box\\w+");

	private static final Pattern FACTORIES = Pattern
		.compile("java/util/((List|Set|stream/Stream)\\.of|Arrays\\.asList|Collections\\.singleton(List)?)");

	private static final Pattern VIEWS = Pattern.compile(".*\\.iterator|java/util/.*\\.(stream|parallelStream|parallel"
			+ "|sorted|distinct|filter|peek|limit|skip|boxed|toList|copyOf|reversed|subList)");

	private static final Pattern ITERATIONS = Pattern
		.compile("java/.*\\.(forEach\\w*|map(To\\w+)?|flatMap|filter|peek|\\w+Match|removeIf)");

	private TracedCalls() {
	}

	// A conversion does not change a key, and a key expression can call a getter too.
	static Value result(Call call) {
		if (call.slots().isEmpty() || !(call.slots().getFirst() instanceof Expression first)) {
			return Known.NOTHING;
		}
		String method = call.owner() + "." + call.name();
		boolean oneValue = call.slots().stream().allMatch(first::equals);
		if (method.equals("java/util/Objects.requireNonNull") || (oneValue && CONVERSIONS.matcher(method).matches())) {
			return first;
		}
		if (oneValue && FACTORIES.matcher(method).matches()) {
			return (call.descriptor().startsWith("([") ? first.element() : first).collected();
		}
		if (VIEWS.matcher(method).matches()) {
			return first.element().collected();
		}
		if (method.equals("java/util/Iterator.next")) {
			return first.element();
		}
		if (call.descriptor().startsWith("()")) {
			return first.member(call.name());
		}
		return method.matches("java/util/.*\\.get") ? element(call.slots()) : Known.NOTHING;
	}

	/**
	 * Returns the element of an array, list or map.
	 * @param operands the container and the index
	 */
	static Value element(List<Value> operands) {
		String index = (operands.getLast() instanceof Expression known) ? known.text() : Expression.UNKNOWN;
		return (operands.getFirst() instanceof Expression container) ? container.element("[" + index + "]")
				: Known.NOTHING;
	}

	/**
	 * Returns the arguments that a call passes to its lambda, if they are known.
	 */
	static List<Value> lambdaArguments(Call call) {
		if (!(call.receiver() instanceof Expression container)
				|| !ITERATIONS.matcher(call.owner() + "." + call.name()).matches()) {
			return List.of();
		}
		return call.descriptor().startsWith("(Ljava/util/function/BiConsumer;")
				? List.of(container.member("keySet").element(), container.member("values").element())
				: List.of(container.element());
	}

	/**
	 * Returns the result of a call that applies a lambda to elements.
	 */
	static Value result(Call call, Call lambda) {
		return (call.name().startsWith("map") && result(lambda) instanceof Expression mapped) ? mapped.collected()
				: result(call);
	}

}
