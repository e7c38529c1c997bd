package io.distributedlock.spring;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.security.Principal;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.InputStreamSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests kept keys whose values contain a separator, or are missing.
 */
class KeptKeyValuesTests {

	private static final long SEED = Seeds.fixed(146);

	private static final String ID = "550e8400-e29b-41d4-a716-446655440000";

	private static final List<String> FRAGMENTS = List.of("a", "a", ":", ":", "-", "_", "1", "10", "15", ".", "OUT",
			"PAY", ",", "%3A", "10:15", "2026-01-01", "2026-01-01T10", ID, ID.substring(0, 8), ID.substring(9));

	private final KeyShapes shapes = new KeyShapes();

	@ParameterizedTest
	@ValueSource(
			strings = { "#a + ':' + #b", "r:#{#a}:#{#b}", "'%s:%s'.formatted(#a, #b)", "T(String).join(':', #a, #b)",
					"T(String).format('%s:%s', #a, #b).toLowerCase()", "#a.concat(':').concat(#b)",
					"(#a + ':' + #b).trim()", "new StringBuilder(#a).append(':').append(#b).toString()",
					"#a + T(java.io.File).pathSeparator + #b", "@keys.of(#a + ':' + #b)", "{#a + ':' + #b, 1}",
					"#a + ':' + (#b ?: '')", "(#a ?: 'x') + ':' + #b", "#a + (#b == null ? '' : ':' + #b)" })
	void otherValuesWithTheSameTextAreRejectedAndTheRemediesWork(String key) {
		LockOperation operation = kept("texts", key);
		assertThat(key(operation, "a", "b:c")).isEqualTo(key(plain("texts", key), "a", "b:c"));
		String message = rejection(operation, "a:b", "c");
		LockOperation corrected = kept("texts",
				message.replaceAll(".*with the parts \"(.*?)\"\\. .*", "$1").split("\", \""));
		assertThat(key(corrected, "a:b", "c")).isNotEqualTo(key(corrected, "a", "b:c"));
		assertThat(message).contains("write name = \"${:n}\"");
		assertThat(key(parse("texts", Map.of("name", "${:n}", "key", key, "keepFor", "1m")), "a:b", "c"))
			.isEqualTo(key(plain("texts", key), "a:b", "c"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#a + ':' + #b", "{#a}.![#this + ':' + #b]", "{#a + ':' + #b}" })
	void remedyForASeparatorInLockAllWorks(String keys) {
		LockOperation operation = parse("texts", Map.of("name", "n", "lockAll", keys, "keepFor", "1m"));
		key(operation, "a", "b:c");
		String list = rejection(operation, "a:b", "c").replaceAll(".*Replace the concatenation with (.*?})\\. .*",
				"$1");
		LockOperation corrected = parse("texts",
				Map.of("name", "n", "lockAll", keys.replaceAll("#\\w+ \\+ ':' \\+ #b", list), "keepFor", "1m"));
		assertThat(corrected.requests(null, new Object[] { "a:b", "c" })).hasSize(1);
		assertThat(key(corrected, "a:b", "c")).isNotEqualTo(key(corrected, "a", "b:c"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#a + '|' + #n", "#n + '|' + #a", "#n + '|' + #a + '|' + #uuid + '|' + #kind",
			"#a + '|' + #amount + '|' + #day", "#a + '|' + (#n ?: 0)", "#a + '|' + #uuid.toString() + '|' + (#n + 1)",
			"#a + '|' + #kind.name().toLowerCase()", "#a + '|' + (#n > 0) + '|' + (#n > 0 ? 'in' : 'out')",
			"'%s|%08d'.formatted(#a, #n)" })
	void singleTextCanContainTheSeparator(String pattern) {
		for (String separator : List.of(":", "-", "_", "::")) {
			String key = pattern.replace("|", separator);
			Object[] arguments = { String.join(separator, "urn", "1", "2", "x"), 7L, UUID.fromString(ID), Kind.PAY_OUT,
					new BigDecimal("1.50"), LocalDate.EPOCH };
			assertThat(key(kept("mixed", key), arguments)).isEqualTo(key(plain("mixed", key), arguments));
		}
	}

	@ParameterizedTest
	@CsvSource({ "-, " + ID, "-, ORD-2026-001", "_, cus_N1", "-, mary-ann@example.com", ":, https://example.com:8080",
			":, 2026-01-01T10:15+01:00", ":, shop:order:" })
	void textsCanContainTheSeparatorAndBeRepeated(String separator, String text) {
		LockOperation operation = kept("texts", "#a + '" + separator + "' + #b");
		for (int i = 0; i < 2; i++) {
			assertThat(key(operation, text, text).parts()).containsExactly(text + separator + text);
			assertThat(key(operation, text, "x" + separator + "y").parts()).hasSize(1);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "(#a + ':' + (#b ?: 'eu')).toLowerCase()",
			"#a.toLowerCase() + ':' + (#b == null ? 'eu' : #b)" })
	void valuesThatTheKeyTreatsAsEqualAreAccepted(String key) {
		LockOperation operation = kept("texts", key);
		assertThat(key(operation, "A", null)).isEqualTo(key(operation, "a", "eu"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "'r:' + #ids", "T(String).join(',', #ids)" })
	void otherElementsWithTheSameTextAreRejectedAndTheRemedyWorks(String key) {
		LockOperation operation = kept("batch", key);
		assertThat(key(operation, List.of("a", "b"))).isEqualTo(key(plain("batch", key), List.of("a", "b")));
		assertThat(rejection(operation, List.of("a,b"))).contains("Use #ids itself as a separate part");
		assertThat(key(kept("batch", "#ids"), List.of("a,b")))
			.isNotEqualTo(key(kept("batch", "#ids"), List.of("a", "b")));
	}

	@Test
	void remedyForANestedConcatenationKeepsTheRestOfThePart() {
		for (String key : List.of("{#a + ':' + #b, #c}", "(#a + ':' + #b).toLowerCase()", "#a + ':' + #b")) {
			LockOperation operation = kept("three", key);
			key(operation, "a", "b:c", "d");
			assertThat(rejection(operation, "a:b", "c", "d").contains("keep the other values"))
				.isEqualTo(!key.startsWith("#"));
		}
	}

	@Test
	void methodOfABeanIsNoConcatenation() {
		assertThat(key(kept("texts", "@keys.concat(#a, #b)"), "a", "b").parts()).containsExactly("a:b");
		assertThat(key(kept("three", "@keys.concat(#a, #b)"), "a", null, "c"))
			.isEqualTo(key(plain("three", "@keys.concat(#a, #b)"), "a", null, "c"));
	}

	@Test
	void beanCanHashAValue() {
		assertThat(key(kept("texts", "@keys.hash(#a)"), "a", "b").parts()).containsExactly("ha");
	}

	@Test
	void keyWithTenOptionalValuesIsAccepted() {
		String key = IntStream.range(0, 10)
			.mapToObj((i) -> " + (#b == null ? '' : ':%d=' + #b)".formatted(i))
			.collect(Collectors.joining("", "#a", ""));
		LockOperation operation = kept("texts", key);
		assertThat(key(operation, "a", null).parts()).containsExactly("a");
		assertThat(key(operation, "a", "b")).isEqualTo(key(plain("texts", key), "a", "b"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#a + ':' + #b + ':' + #c", "#a + '-' + #b + '-' + #c", "#a + '::' + #b + '-' + #c",
			"#a + ':' + #b + (#c == null ? '' : ':' + #c)", "'%s.%s_%s'.formatted(#a, #b, #c)",
			"#a + (#b == null ? '' : ':' + #b) + (#c == null ? '' : ':' + #c)", "#a ;; #b ;; #c", "{#a, #b, #c}",
			"#a + ':' + #b ;; #c" })
	void differentAcceptedTextsHaveDifferentKeys(String key) {
		Random random = new Random(SEED);
		List<String> separators = List.of(":", ":", "-", "::", ".", "_", ",");
		// Different cuts of one text are the most likely to collide.
		assertDistinct(kept("three", key.split(" ;; ")), Stream.generate(() -> {
			List<String> words = Stream.generate(() -> pick(FRAGMENTS, random)).limit(5).toList();
			String separator = pick(separators, random);
			return Stream.generate(() -> {
				int first = random.nextInt(1, 4);
				int second = random.nextInt(first + 1, 6);
				String rest = (second < 5) ? String.join(separator, words.subList(second, 5)) : null;
				String middle = String.join(separator, words.subList(first, second));
				boolean swap = rest == null && random.nextBoolean();
				return new Object[] { String.join(separator, words.subList(0, first)), swap ? null : middle,
						swap ? middle : rest };
			}).limit(10);
		}).limit(100).flatMap((calls) -> calls));
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "#a + '-' + #n + '_' + #kind", "#n + '-' + #kind + '_' + #a", "#n + ':' + #a + '_' + #kind" })
	void differentAcceptedTextsNumbersAndConstantsHaveDifferentKeys(String key) {
		Random random = new Random(SEED);
		List<String> fragments = List.of("a", "-", "1", "OUT_", "_PAY", "");
		assertDistinct(kept("mixed", key),
				Stream
					.generate(() -> new Object[] {
							Stream.generate(() -> pick(fragments, random)).limit(2).collect(Collectors.joining()),
							random.nextLong(-1, 2), null, pick(List.of(Kind.values()), random), null, null })
					.limit(1000));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#a + (#b == null ? '' : ':' + #b)", "#a + ':' + (#b != null ? #b : '')",
			"#a + (T(org.springframework.util.StringUtils).hasText(#b) ? ':' + #b.trim() : '')",
			"#a + (#b == null || #b.isEmpty() ? ':none' : ':' + #b)", "#b == null ? #a : #a + ':' + #b",
			"#a + ':' + (#b != null ? #b.trim() : '')", "{#a, #b != null ? #b : ''}",
			"#a + ':' + (#b?.toString() ?: '')",
			"#a + (#b == null ? '' : ':b=' + #b) + (#c == null ? '' : ':c=' + #c)" })
	void valueThatAConditionTestsMayBeMissing(String key) {
		for (String value : new String[] { null, "", " ", "x" }) {
			assertThat(key(kept("three", key), "1", value, "c")).isEqualTo(key(plain("three", key), "1", value, "c"));
		}
	}

	@Test
	void conditionExcusesNeitherAnotherValueNorAMissingSeparator() {
		assertThat(rejection(kept("three", "#a + ':' + (#c != null && #b != 'x' ? #b : '')"), "1", null, "c"))
			.contains("#b is null or empty");
		for (String key : List.of("#a + (#b != null ? #b : '')", "#a + (#b == null ? '' : ':' + #b + ':') + #c")) {
			assertThatExceptionOfType(InvalidDistributedLockException.class).isThrownBy(() -> kept("three", key))
				.withMessageContaining("without a separator");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "#request", "'r:' + #request", "{#request, 1}", "#envelope.request", "#envelope",
			"T(java.util.List).of(#request)", "#request.toString()" })
	void missingComponentIsRejectedIfAnotherArgumentCanDiffer(String key) {
		LockOperation operation = kept("refund", key);
		assertThat(key(operation, refund("r"))).isEqualTo(key(plain("refund", key), refund("r")));
		assertThat(rejection(operation, refund(null))).contains(".id is null or empty");
		assertThat(rejection(operation, refund(""))).contains(".id is null or empty");
	}

	@Test
	void remedyForAMissingComponentWorks() {
		assertThat(rejection(kept("refund", "#request"), refund(null)))
			.contains("replace #request with its components, and write that one as (#request.id ?: 'null')");
		assertThat(key(kept("refund", "#request.user", "(#request.id ?: 'null')"), refund(null)).parts())
			.containsExactly("1", "null");
	}

	@ParameterizedTest
	@ValueSource(strings = { "#request", "'r:' + #request", "{#request, 1}", "#args", "#request.toString()" })
	void missingComponentIsAcceptedInAKeyOfAllArgumentsThatHasAnotherValue(String key) {
		LockOperation operation = kept("single", key);
		assertThat(key(operation, new Request(1L, null))).isNotEqualTo(key(operation, new Request(2L, null)));
		assertThat(rejection(operation, new Request(null, null))).contains("is null or empty");
	}

	@Test
	void componentThatIsNotInTheKeyMayBeMissing() {
		assertThat(key(kept("labeled", "'r:' + #label"), new Label("a", null), 1).parts()).containsExactly("r:a");
	}

	@ParameterizedTest
	@ValueSource(strings = { "'%2s%2s'.formatted(#a, #b)", "T(String).format('%s%2s', #a, #b)" })
	void valuesThatAWidthSeparatesAreAccepted(String key) {
		LockOperation operation = kept("texts", key);
		assertThat(key(operation, "1", "11")).isNotEqualTo(key(operation, "11", "1"));
	}

	@Test
	void customTextOfARecordIsFreeText() {
		LockOperation operation = kept("labeled", "#label + ':' + #amount + ':' + #label.note");
		key(operation, new Label("a", "1:b"), 1);
		assertThat(rejection(operation, new Label("a:1", "b"), 1)).contains("the same text");
	}

	@Test
	void optionalComponentMayBeMissingIfTheOtherArgumentsDescribeTheCaller() {
		LockOperation operation = kept("submit", "#request");
		Principal caller = () -> "alice";
		assertThat(key(operation, new Request(1L, null), caller))
			.isNotEqualTo(key(operation, new Request(2L, null), caller));
		assertThat(rejection(operation, new Request(null, null), caller)).contains("is null or empty");
	}

	@Test
	void optionalComponentMayBeMissingBesideALocaleOrAUser() {
		Request first = new Request(1L, null);
		Request second = new Request(2L, null);
		LockOperation localized = kept("localized", "#request");
		assertThat(key(localized, first, Locale.UK)).isNotEqualTo(key(localized, second, Locale.UK));
		Label user = new Label("alice", "admin");
		for (LockOperation operation : List.of(kept("authenticated", "#request"),
				kept("onBehalf", "#user.note", "#request"))) {
			assertThat(key(operation, first, user)).isNotEqualTo(key(operation, second, user));
		}
	}

	@Test
	void componentMustNotBeMissingIfTheKeyOmitsTheContentOfTheRequest() {
		Request id = new Request(1L, null);
		assertThat(rejection(kept("onBehalf", "#request"), id, new Label("a", "b"))).contains("is null or empty");
		assertThat(rejection(kept("command", "#request"), id, new Refund())).contains("is null or empty");
		assertThat(rejection(kept("upload", "#request"), id, new ByteArrayResource(new byte[1])))
			.contains("is null or empty");
	}

	private static void assertDistinct(LockOperation operation, Stream<Object[]> calls) {
		Map<LockKey, List<Object>> accepted = new HashMap<>();
		calls.forEach((arguments) -> {
			try {
				List<Object> values = Arrays.asList(arguments);
				assertThat(accepted.computeIfAbsent(key(operation, arguments), (_) -> values)).isEqualTo(values);
			}
			catch (IllegalArgumentException ex) {
				assertThat(ex).hasMessageMatching("(?s).*(the same text|null|blank).*");
			}
		});
		assertThat(accepted).hasSizeGreaterThan(20);
	}

	private static <T> T pick(List<T> choices, Random random) {
		return choices.get(random.nextInt(choices.size()));
	}

	private static Object[] refund(String id) {
		Request request = new Request(1L, id);
		return new Object[] { request, new Envelope(request, 1) };
	}

	private static String rejection(LockOperation operation, Object... arguments) {
		return assertThatIllegalArgumentException().isThrownBy(() -> key(operation, arguments)).actual().getMessage();
	}

	private static LockKey key(LockOperation operation, Object... arguments) {
		return operation.requests(null, arguments).getFirst().key();
	}

	private LockOperation kept(String method, String... key) {
		return parse(method, Map.of("name", "n", "key", key, "keepFor", "1m"));
	}

	private LockOperation plain(String method, String key) {
		return parse(method, Map.of("name", "n", "key", key));
	}

	private LockOperation parse(String name, Map<String, ?> attributes) {
		Method method = Stream.of(Requests.class.getMethods())
			.filter((each) -> each.getName().equals(name))
			.findFirst()
			.orElseThrow();
		return this.shapes.parser.parse(MergedAnnotation.of(method, DistributedLock.class, attributes), method,
				Requests.class);
	}

	enum Kind {

		PAY, PAY_OUT, OUT

	}

	public record Request(Long user, String id) {
	}

	public record Envelope(Request request, int version) {
	}

	public record Label(String text, String note) {

		@Override
		public String toString() {
			return this.text;
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface LoggedInUser {

	}

	sealed interface Command {

	}

	record Refund() implements Command {
	}

	static class Requests {

		public void texts(String a, String b) {
		}

		public void three(String a, String b, String c) {
		}

		public void mixed(String a, Long n, UUID uuid, Kind kind, BigDecimal amount, LocalDate day) {
		}

		public void refund(Request request, Envelope envelope) {
		}

		public void batch(List<String> ids) {
		}

		public void submit(Request request, Principal caller) {
		}

		public void localized(Request request, Locale locale) {
		}

		public void authenticated(Request request, @LoggedInUser Label user) {
		}

		public void onBehalf(Request request, Label user) {
		}

		public void command(Request request, Command command) {
		}

		public void upload(Request request, InputStreamSource file) {
		}

		public void single(Request request) {
		}

		public void labeled(Label label, int amount) {
		}

	}

}
