package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.spring.expression.KeyValues.Box;
import io.distributedlock.spring.expression.KeyValues.Hiding;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.expression.EvaluationException;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link KeyConcatenation}, which compare it with plain SpEL.
 */
@Tag("all")
class KeyConcatenationTests {

	private static final int CASES = 5000;

	private static final Method LOCKED = ReflectionUtils.findMethod(KeyConcatenationTests.class, "locked",
			(Class<?>[]) null);

	// Each one puts the text of #value into the key.
	private static final Object[] SHAPES = { "'k:' + #value", "#value + ':k'", "'k:' + 1 + #value + 2",
			"'k:' + #box.value", "'k:' + #box", "'k:' + (#box != null ? #value : 'none')", "'k:' + (#none ?: #value)",
			"#none ?: 'k:' + #value", "'k:' + #root.args[0]", "'k:' + {#value, 1}", "'k:' + {'b': #value, 'a': 1}",
			"'k:' + #boxes.![value]", "'k:' + #boxes.?[true].![value]", "'k:' + #boxes.![#this.value + ';']",
			"'k:' + #boxes.^[true]", "'k:' + #array", "'k:' + #array.?[true]" };

	private final KeyValues values = new KeyValues(new Random(Seeds.fixed(26)));

	@Test
	void stableValuesGiveTheSameKeyAsPlainSpel() {
		int keys = 0;
		for (int i = 0; i < CASES; i++) {
			String expression = (String) this.values.pick(SHAPES);
			Object value = this.values.stable();
			Object expected = outcome(() -> plain(expression, value));
			assertThat(outcome(() -> key(expression, value))).as("%s with %s", expression, value).isEqualTo(expected);
			keys += (expected instanceof String) ? 1 : 0;
		}
		assertThat(keys).as("cases that give a key").isGreaterThan(CASES / 2);
	}

	@Test
	void identityHashCodeNeverBecomesPartOfAKey() {
		assertRejected(this.values::withIdentity, "identity hash code");
	}

	@Test
	void undefinedOrderNeverBecomesPartOfAKey() {
		assertRejected(this.values::unordered, "iteration order");
	}

	private void assertRejected(Supplier<Object> generator, String reason) {
		for (int i = 0; i < CASES; i++) {
			String expression = (String) this.values.pick(SHAPES);
			Object value = generator.get();
			boolean gaveKey = outcome(() -> plain(expression, value)) instanceof String;
			assertThatExceptionOfType(EvaluationException.class).as("%s with %s", expression, value)
				.isThrownBy(() -> key(expression, value))
				.withMessageContaining(gaveKey ? reason : "");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "'k:' + #value.![value]", "'k:' + #value.?[value > 0].![value]",
			"'k:' + #box.value?.![value]", "'k:' + (#none ?: #value.![value])", "'k:' + {#value.![value], 3}",
			"'k:' + #boxes.![value.![value]]", "'k:' + #boxes.![#this.value.![value] + ';']",
			"'k:' + (#value.![value]).?[true]" })
	void projectionOfAnUnorderedSetIsRejected(String expression) {
		List<Box> boxes = List.of(new Box(1), new Box(2));
		assertThatExceptionOfType(EvaluationException.class).isThrownBy(() -> key(expression, new HashSet<>(boxes)))
			.withMessageContainingAll("iteration order", "java.util.HashSet");
		assertThat(key(expression, boxes)).isEqualTo(plain(expression, boxes));
	}

	@ParameterizedTest
	@ValueSource(strings = { "'k:' + #value.size", "'k:' + #value.?[#this > 1]", "'k:' + #value.![#this].size",
			"'k:' + #value.![0]", "'k:' + (#box == null ? #value.![#this] : 'all')",
			"'k:' + (#none != null ? #none.![id] : 'all')", "#value.!['k:' + #this]" })
	void unorderedSetIsAcceptedIfItsOrderDoesNotAffectAKey(String expression) {
		assertThat(key(expression, Set.of(1, 2))).isEqualTo(plain(expression, Set.of(1, 2)));
	}

	@Test
	void typedPropertiesAndArraysGiveTheSameKeyAsPlainSpel() {
		Order order = new Order(null, List.of(LocalDate.EPOCH), new long[] { 2, 1 }, new TreeSet<>(Set.of("b", "a")),
				Map.of("1", "x"));
		for (String property : List.of("missing", "days", "ids", "tags", "labels[1]")) {
			String expression = "'k:' + #value." + property;
			assertThat(key(expression, order)).isEqualTo(plain(expression, order));
		}
	}

	@Test
	void identityIsFoundAtTheEndOfALongList() {
		List<Object> list = new ArrayList<>();
		for (int i = 0; i < 2000; i++) {
			list.add(new Box(i));
		}
		list.add(new Box(new Object()));
		assertThatExceptionOfType(EvaluationException.class).isThrownBy(() -> key("'k:' + #box", list))
			.withMessageContaining("java.lang.Object");
	}

	@Test
	void searchEndsInACycleAndDoesNotLoadALazyCollection() {
		AtomicInteger calls = new AtomicInteger();
		Object lazy = Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { List.class },
				(proxy, method, arguments) -> calls.incrementAndGet());
		List<Object> cycle = new ArrayList<>(Collections.singleton(lazy));
		Hiding value = new Hiding("ann@cafe.example", cycle, Set.of());
		cycle.add(value);
		assertThat(key("'k:' + #value", value)).isEqualTo("k:ann@cafe.example");
		assertThat(calls).hasValue(0);
	}

	private static Object outcome(Supplier<Object> evaluation) {
		try {
			return evaluation.get();
		}
		catch (EvaluationException ex) {
			return ex.getClass();
		}
	}

	private static Object key(String expression, Object value) {
		ExpressionSite site = new ExpressionSite(LOCKED, KeyConcatenationTests.class,
				new MethodVariables(List.of(LOCKED)), new KeyBeans(() -> null), (text) -> text);
		LockExpressionParser parser = new LockExpressionParser(site);
		return (expression.startsWith("#value.![") ? parser.parseKeys(expression) : parser.parseKeyPart(expression))
			.evaluate(null, arguments(value));
	}

	private static Object plain(String expression, Object value) {
		Object[] arguments = arguments(value);
		SimpleEvaluationContext context = SimpleEvaluationContext.forReadOnlyDataBinding()
			.withRootObject(new LockExpressionRoot(LOCKED, null, KeyConcatenationTests.class, arguments))
			.build();
		List<String> names = List.of("value", "box", "boxes", "array", "none");
		names.forEach((name) -> context.setVariable(name, arguments[names.indexOf(name)]));
		return new SpelExpressionParser().parseExpression(expression).getValue(context);
	}

	private static Object[] arguments(Object value) {
		return new Object[] { value, new Box(value), Arrays.asList(new Box(value), new Box(value)),
				new Object[] { value, "z" }, null };
	}

	void locked(Object value, Box box, List<Box> boxes, Object[] array, Object none) {
	}

	public record Order(Box missing, List<LocalDate> days, long[] ids, Set<String> tags, Map<String, String> labels) {
	}

}
