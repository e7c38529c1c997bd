package io.distributedlock.spring;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.sql.Date;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spring.KeyShapes.Shop;
import io.distributedlock.spring.KeyShapes.Sku;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.ExpressionHints;
import io.distributedlock.spring.key.LockUserResolver;
import io.distributedlock.spring.lint.KeyNotes;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.test.contract.Seeds;
import kotlin.Pair;
import kotlin.Result;
import kotlin.UInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests the shapes of keys in {@code key-shapes.txt}, and applies each suggestion.
 */
class KeyShapesTests {

	private static final Pattern SUGGESTION = Pattern.compile("(?:key|lockAll|condition) = \"(.*?)\"\\.");

	private static final long SEED = Seeds.fixed(26);

	private static final String[] TOKENS = { "#id", "#name", "id", "name", "order", "methodName", "targetClass", "args",
			"#root.", ".length", "[0]", "'a'", "'#id'", "'${app.prefix}'", "'#{#id}'", "'", "1", "true", " + ", " + ",
			"-", ":", "_", " ?: ", "#{", "}", "{", "#{#id}", "${app.prefix}", " ", "target", "method", ".", "$" };

	private final KeyShapes shapes = new KeyShapes();

	static List<Row> rows() throws IOException {
		return new ClassPathResource("key-shapes.txt", KeyShapesTests.class).getContentAsString(StandardCharsets.UTF_8)
			.lines()
			.filter((line) -> !line.isBlank() && !line.startsWith("#"))
			.map((line) -> line.split(" \\| "))
			.map((cells) -> new Row(cells[0], cells[1], cells[2].split(" ")[0], cells[2].split(" ", 2)[1]))
			.toList();
	}

	@ParameterizedTest
	@MethodSource("rows")
	void shapeWorksOrItsSuggestionDoes(Row row) {
		switch (row.outcome()) {
			case "rejected" -> assertThatExceptionOfType(InvalidDistributedLockException.class)
				.isThrownBy(() -> parse(row.method(), row.parts()))
				.satisfies((ex) -> assertSuggestionWorks(row, ex.action()));
			case "ambiguous" -> assertThatExceptionOfType(InvalidDistributedLockException.class)
				.isThrownBy(() -> parse(row.method(), row.parts()))
				.satisfies((ex) -> {
					assertSuggestionWorks(row, ex.action());
					assertThat(ex.action())
						.endsWith("To accept this risk and keep the current lock, write name = \"${:n}\".");
					assertThat(confirmedKey(row.method(), row.parts()).name()).isEqualTo("n");
				});
			case "warned" -> assertThat(warnings(parse(row.method(), row.parts()))).singleElement()
				.satisfies((warning) -> assertSuggestionWorks(row, warning.action()));
			case "throws" -> assertThatIllegalArgumentException().isThrownBy(() -> key(row.method(), row.parts()))
				.withMessageContaining(row.expected());
			default -> {
				assertThat(key(row.method(), row.parts())).isEqualTo(row.expectedKey());
				if (!row.key().matches("'[^']*[#$][{i].*")) {
					assertThat(warnings(parse(row.method(), row.parts()))).isEmpty();
				}
			}
		}
	}

	private void assertSuggestionWorks(Row row, String action) {
		assertThat(warnings(parse(row.method(), suggestion(action)))).isEmpty();
		assertThat(key(row.method(), suggestion(action))).as(action).isEqualTo(row.expectedKey());
	}

	@Test
	@EnabledIfSystemProperty(named = "lock.test.release", matches = ".+")
	void releaseGivesTheRecordedIdsAndNoOthers() throws Exception {
		try (ReleasedKeys release = new ReleasedKeys()) {
			for (Row row : rows()) {
				boolean unambiguous = row.outcome().matches("=|N|rejected");
				String id = unambiguous ? release.id(row.method(), row.parts())
						: release.confirmedId(row.method(), row.parts());
				if (unambiguous) {
					assertThat(id).as(row.key()).isEqualTo(row.outcome().equals("=") ? row.expectedKey().id() : null);
				}
				else if (id != null) {
					assertThat(confirmedKey(row.method(), row.parts()).id()).as(row.key()).isEqualTo(id);
				}
			}
			assertRandomKeysKeepTheirIds(release);
		}
	}

	private void assertRandomKeysKeepTheirIds(ReleasedKeys release) throws ReflectiveOperationException {
		Random random = new Random(SEED);
		Map<String, Long> occurrences = Stream.generate(() -> randomText(random))
			.limit(20_000)
			.collect(Collectors.groupingBy((text) -> text, Collectors.counting()));
		long accepted = 0;
		for (String text : occurrences.keySet()) {
			String id = release.confirmedId("ids", text);
			if (id != null) {
				accepted += occurrences.get(text);
				assertThat(confirmedKey("ids", text).id()).as("%s (seed %d)", text, SEED).isEqualTo(id);
			}
		}
		assertThat(accepted).isGreaterThan(1000);
	}

	@Test
	void anyTextIsAcceptedOrRejectedWithASuggestionThatIsAccepted() {
		Random random = new Random(SEED);
		for (int i = 0; i < 1000; i++) {
			String text = randomText(random);
			try {
				LockOperation operation = parse("ids", text);
				if (operation.key().get(0).analysis().plain()) {
					assertThat(text.replace("${app.prefix}", "")).as("seed %d", SEED).doesNotContain("#", "'", "{");
					assertThat(text.trim()).as("seed %d", SEED).isNotIn("id", "name", "methodName", "1", "true");
				}
			}
			catch (InvalidDistributedLockException ex) {
				// The suggestion for a prefix has several parts, and a separate test.
				if (!ex.problem().contains("is not set") && !ex.problem().contains("prefix of a key")) {
					assertThat(warnings(parse("ids", suggestion(ex.action())))).as("%s (seed %d)", text, SEED)
						.isEmpty();
				}
			}
		}
	}

	private static String randomText(Random random) {
		return Stream.generate(() -> TOKENS[random.nextInt(TOKENS.length)])
			.limit(1 + random.nextInt(4))
			.collect(Collectors.joining());
	}

	@ParameterizedTest
	@ValueSource(strings = { "T(java.lang.System).exit(0)", "#{1+1}", "${user.home}", "${app.prefix}", "' + #id + '" })
	void argumentValuesStayText(String value) {
		for (String key : List.of("#name", "#{#name}", "'' + #name", "''.concat(#name)", "#{#name}#{''}", "#args[1]",
				"@keys.of(#name).substring(1)")) {
			assertThat(parse("ids", key).request(null, new Object[] { 1L, value, null }).key().parts())
				.containsExactly(value);
		}
	}

	@Test
	void plainTextWithoutANameIsTheName() {
		for (String method : List.of("ids", "order")) {
			assertThat(keys(method, Map.of("key", "task:run"))).containsExactly(LockKey.of("task:run"));
		}
		assertThat(keys("ids", Map.of("key", new String[] { "order", "#id" })))
			.containsExactly(LockKey.of("order", 42));
		assertThat(keys("ids", Map.of("key", "'task:run'"))).containsExactly(LockKey.of("Shop.ids", "task:run"));
		assertThat(keys("ids", Map.of("key", "42"))).containsExactly(LockKey.of("Shop.ids", 42));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#id", "order:#{id}", "order:#{#id}", "order:#id", "order_{id}", "'order:' + #id", "#ID" })
	void expressionInTheNameIsRejectedAndBothRemediesWork(String name) {
		String[] quoted = rejection("ids", Map.of("name", name)).split("\"");
		assertThat(keys("ids", Map.of("name", quoted[5]))).containsExactly(LockKey.of(name));
		Map<String, ?> corrected = Map.of("name", quoted[1], "key", quoted[3]);
		assertThat(warnings(this.shapes.parse("ids", corrected))).isEmpty();
		assertThat(keys("ids", corrected))
			.containsExactly(LockKey.of(name.startsWith("#") ? name.substring(1) : "order", 42));
	}

	@ParameterizedTest
	@ValueSource(strings = { "order:#orderId", "@keys.tenant", "T(java.lang.Thread).currentThread()", "${app.key}" })
	void otherSpelInTheNameIsRejected(String name) {
		assertThat(rejection("ids", Map.of("name", name))).endsWith("name = \"${:" + name + "}\".");
	}

	@ParameterizedTest
	@ValueSource(strings = { "name", "key" })
	void keptLockWithoutAKeyIsRejectedAndBothRemediesWork(String attribute) {
		Map.Entry<String, String> keep = Map.entry("keepFor", "10m");
		String[] quoted = rejection("ids", Map.ofEntries(Map.entry(attribute, "payment"), keep)).split("\"");
		assertThat(keys("ids", Map.ofEntries(Map.entry("name", quoted[1]), Map.entry("key", quoted[3]), keep)))
			.containsExactly(LockKey.of("payment", 42));
		assertThat(keys("ids", Map.ofEntries(Map.entry("name", quoted[5]), keep)))
			.containsExactly(LockKey.of("payment"));
		assertThat(this.shapes.parse("getRegion", Map.ofEntries(Map.entry(attribute, "job"), keep)).keeps()).isTrue();
		assertThat(rejection("ids", Map.of("keepFor", "10m"))).contains("name = \"${:Shop.ids}\".");
		assertThat(keys("ids", Map.of("name", "payment", "key", "'all'", "keepFor", "10m"))).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "channel#general", "issue#1", "ops@example.com", "{eu}:stock" })
	void nameWithoutAnExpressionIsNotReported(String name) {
		assertThat(warnings(this.shapes.parse("ids", Map.of("name", name)))).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "#set", "#{#set}", "#set.![toLowerCase()]", "#set.toArray()", "#set.stream().toList()",
			"{'a', 'b'}" })
	void lockAllAcceptsKeysInAnyOrder(String expression) {
		assertThat(Set.copyOf(keys("types", Map.of("name", "n", "lockAll", expression))))
			.isEqualTo(Set.of(LockKey.of("n", "a"), LockKey.of("n", "b")));
	}

	@Test
	void lockAllOfObjectsWithoutAKeyIsReportedAndTheSuggestionWorks() {
		String action = warnings(this.shapes.parse("skus", Map.of("lockAll", "#skus"))).get(0).action();
		assertThat(action).contains("LockKeyConverter<" + Sku.class.getSimpleName());
		assertThat(keys("skus", Map.of("name", "n", "lockAll", suggestion(action))))
			.containsExactly(LockKey.of("n", "a"), LockKey.of("n", "b"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#name.length() < 3", "${app.enabled}", "#id < ${app.shards}", "#{#id == 0}",
			"@keys.tenant.isEmpty()", "T(org.springframework.util.StringUtils).hasText(#none)",
			"#root.targetClass != 'Shop'" })
	void conditionSupportsTheSameExpressions(String condition) {
		assertThat(this.shapes.parse("ids", Map.of("condition", condition)).applies(null, KeyShapes.arguments("ids")))
			.isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "#skus.![code]", "#array.![code]" })
	void conditionThatIsSuggestedForNoKeysWorks(String lockAll) {
		Object[] arguments = { null, List.of(), new Sku[0], null };
		assertThatIllegalArgumentException()
			.isThrownBy(() -> this.shapes.parse("skus", Map.of("lockAll", lockAll)).requests(null, arguments))
			.satisfies((ex) -> {
				LockOperation corrected = this.shapes.parse("skus",
						Map.of("lockAll", lockAll, "condition", suggestion(ex.getMessage())));
				assertThat(corrected.applies(null, arguments)).isFalse();
				assertThat(corrected.applies(null, KeyShapes.arguments("skus"))).isTrue();
			});
	}

	@Test
	void lockAllOfAMapIsRejectedAndTheSuggestionWorks() {
		assertThatExceptionOfType(InvalidDistributedLockException.class)
			.isThrownBy(() -> keys("map", Map.of("lockAll", "#map")))
			.satisfies((ex) -> assertThat(keys("map", Map.of("lockAll", suggestion(ex.action())))).hasSize(2));
		assertThatIllegalArgumentException().isThrownBy(() -> keys("map", Map.of("lockAll", "#args[0]")))
			.withMessageContaining("Append .keySet()");
	}

	@Test
	void doubleSubmitProtectionWorksWithoutSpringSecurity() {
		Map<String, ?> attributes = Map.of("keyGenerator", DistributedLock.USER_AND_ARGUMENTS);
		assertThatIllegalArgumentException()
			.isThrownBy(() -> new KeyShapes().parse("order", attributes).request(null, KeyShapes.arguments("order")))
			.withMessageContaining("no authenticated user");
		this.shapes.beans.registerSingleton("user", (LockUserResolver) () -> "ann");
		assertThat(keys("order", attributes)).isEqualTo(keys("order", attributes));
	}

	@Test
	void jdbcDatesAndTimesAreRejectedAndTimestampsAreInstants() {
		assertThatIllegalArgumentException().isThrownBy(() -> LockKey.of("n", Date.valueOf("2026-03-01")))
			.withMessageContaining("toLocalDate()");
		assertThatIllegalArgumentException().isThrownBy(() -> LockKey.of("n", Time.valueOf("10:00:00")))
			.withMessageContaining("toLocalTime()");
		assertThat(LockKey.of("n", new Timestamp(1001))).isEqualTo(LockKey.of("n", new java.util.Date(1001)));
		Object[] arguments = { null, Date.valueOf("2026-03-01"), null, null, null, null };
		for (String key : List.of("#date.toLocalDate()", "'' + #args[1]")) {
			assertThat(parse("types", key).request(null, arguments).key()).isEqualTo(LockKey.of("n", "2026-03-01"));
		}
		this.shapes.beans.registerSingleton("user", (LockUserResolver) () -> "ann");
		assertThat(this.shapes.parse("types", Map.of("keyGenerator", DistributedLock.USER_AND_ARGUMENTS))
			.hasKey(null, arguments)).isTrue();
	}

	@Test
	void conditionThatIsSuggestedForNoKeysTestsEveryExpression() {
		String[] lockAll = { "#list", "#set" };
		Object[] none = { null, null, List.of(), Set.of(), null, null };
		assertThatIllegalArgumentException()
			.isThrownBy(() -> this.shapes.parse("types", Map.of("lockAll", lockAll)).requests(null, none))
			.satisfies((ex) -> {
				LockOperation corrected = this.shapes.parse("types",
						Map.of("lockAll", lockAll, "condition", suggestion(ex.getMessage())));
				assertThat(corrected.applies(null, none)).isFalse();
				assertThat(corrected.applies(null, new Object[] { null, null, List.of(), Set.of("a"), null, null }))
					.isTrue();
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "#set.![#this]", "#set.?[length() > 0]" })
	void projectionOfEqualSetsHasOneKey(String key) {
		for (Set<String> set : List.of(Set.of("a", "b"), new TreeSet<>(Set.of("a", "b")),
				new LinkedHashSet<>(List.of("a", "b")), new LinkedHashSet<>(List.of("b", "a")))) {
			assertThat(parse("types", key).request(null, new Object[] { null, null, null, set, null, null }).key())
				.isEqualTo(LockKey.of("n", "{a,b}"));
		}
	}

	@Test
	void lockAllRejectsAnArbitraryElement() {
		assertThatIllegalArgumentException().isThrownBy(() -> keys("types", Map.of("lockAll", "#set[0]")))
			.withMessageContaining("iteration order");
	}

	@Test
	void userWithoutANameOfItsOwnIsRejected() {
		LockOperation operation = this.shapes.parse("hashed",
				Map.of("keyGenerator", DistributedLock.USER_AND_ARGUMENTS));
		assertThatIllegalArgumentException()
			.isThrownBy(() -> operation.request(null, new Object[] { new KeyShapes.Hashed(0), null }))
			.withMessageContainingAll("different users could share a lock", "LockUserResolver");
	}

	@Test
	void caseDoesNotDependOnTheDefaultLocale() {
		Locale original = Locale.getDefault();
		Locale.setDefault(Locale.forLanguageTag("tr"));
		try {
			assertThat(parse("ids", "#name.toLowerCase()", "#name.toUpperCase()")
				.request(null, new Object[] { 1L, "Ii", null })
				.key()).isEqualTo(LockKey.of("n", "ii", "II"));
		}
		finally {
			Locale.setDefault(original);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "name", "key" })
	void prefixWithoutAKeyIsRejectedAndBothRemediesWork(String attribute) {
		for (String prefix : List.of("coupon:issue:", "coupon:issue_", "coupon:issue:%s")) {
			assertThat(warnings(this.shapes.parse("getRegion", Map.of(attribute, prefix)))).isEmpty();
			String[] quoted = rejection("ids", Map.of(attribute, prefix)).split("\"");
			assertThat(keys("ids", Map.of("name", quoted[5]))).containsExactly(LockKey.of(prefix));
			Map<String, ?> corrected = Map.of("name", quoted[1], "key", quoted[3]);
			assertThat(warnings(this.shapes.parse("ids", corrected))).isEmpty();
			assertThat(keys("ids", corrected)).containsExactly(LockKey.of("coupon:issue", 42));
		}
		assertThat(warnings(this.shapes.parse("ids", Map.of("name", "order:", "key", "#id")))).isEmpty();
	}

	@Test
	void kotlinDataAndValueClassesAreKeys() {
		assertThat(LockKey.of("n", new Pair<>("a", 1)).parts()).containsExactly("(a,1)");
		Method box = ReflectionUtils.findMethod(UInt.class, "box-impl", int.class);
		assertThat(LockKey.of("n", ReflectionUtils.invokeMethod(box, null, 7))).isEqualTo(LockKey.of("n", 7));
		Method result = ReflectionUtils.findMethod(Result.class, "box-impl", Object.class);
		assertThat(LockKey.of("n", ReflectionUtils.invokeMethod(result, null, "a"))).isEqualTo(LockKey.of("n", "a"));
	}

	@Test
	void nativeImageIsToldOfTheTypesThatExpressionsUse() {
		RuntimeHints hints = new RuntimeHints();
		new ExpressionHints(hints, this.shapes.beans).register(KeyShapes.method("order"), Shop.class,
				new String[] { "${missing}:#{@keys.of(#dto.getUser().name())}" }, new String[0],
				"T(java.lang.Math).abs(1) > 0");
		for (Class<?> type : List.of(KeyShapes.Keys.class, KeyShapes.OrderDto.class, KeyShapes.User.class,
				Math.class)) {
			assertThat(hints.reflection().getTypeHint(type).getMemberCategories())
				.contains(MemberCategory.INVOKE_PUBLIC_METHODS);
		}
	}

	private static List<AnnotationProblem> warnings(LockOperation operation) {
		return KeyNotes.of(operation).warnings();
	}

	private static String suggestion(String action) {
		Matcher matcher = SUGGESTION.matcher(action);
		assertThat(matcher.find()).as(action).isTrue();
		return matcher.group(1);
	}

	private LockOperation parse(String method, String... key) {
		return this.shapes.parse(method, Map.of("name", "n", "key", key));
	}

	private LockKey key(String method, String... key) {
		return parse(method, key).request(new Shop(), KeyShapes.arguments(method)).key();
	}

	private LockKey confirmedKey(String method, String... key) {
		return keys(method, Map.of("name", "${:n}", "key", key)).get(0);
	}

	private String rejection(String method, Map<String, ?> attributes) {
		return assertThatExceptionOfType(InvalidDistributedLockException.class)
			.isThrownBy(() -> this.shapes.parse(method, attributes))
			.actual()
			.action();
	}

	private List<LockKey> keys(String method, Map<String, ?> attributes) {
		return this.shapes.parse(method, attributes)
			.requests(new Shop(), KeyShapes.arguments(method))
			.stream()
			.map((request) -> request.key())
			.toList();
	}

	record Row(String method, String key, String outcome, String expected) {

		String[] parts() {
			return this.key.split(" ;; ");
		}

		LockKey expectedKey() {
			return LockKey.of("n", (Object[]) this.expected.split(" ;; "));
		}

	}

}
