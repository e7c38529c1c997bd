package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.TestParser;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests that a kept key distinguishes different requests, and applies each remedy.
 */
class KeptKeyTests {

	private final User user = new User();

	private final TestParser parser = new TestParser(new AspectSettings(true, LockSettings.DEFAULTS,
			(name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null), (text) -> text,
			new StaticListableBeanFactory(Map.of("user", this.user)));

	@ParameterizedTest
	@ValueSource(strings = { "'claim:' + #a + #b", "#a + '' + #b", "claim:#{#a}#{#b}", "#a.toString() + #b",
			"#a.toString().concat(#b.toString())", "T(String).format('c:%d%d', #a, #b)", "'%s%s'.formatted(#a, #b)",
			"T(String).valueOf(#a) + #b", "'c' + #args[0] + #args[1]", "T(String).join('', '' + #a, '' + #b)",
			"T(String).format('%d%d-%03d', #a, #b, 1)", "new StringBuilder('c').append(#a).append(#b).toString()",
			"'c' + (#a ?: 0) + #b", "'c' + #a * 2 + #b" })
	void joinedValuesAreRejectedAndTheSuggestedPartsDiffer(String key) {
		LockOperation corrected = kept("numbers", suggestedParts(rejection("numbers", "key", key)));
		assertThat(key(corrected, 1L, 23L)).isNotEqualTo(key(corrected, 12L, 3L)).isEqualTo(key(corrected, 1L, 23L));
		assertThat(key(parse("numbers", Map.of("name", "${:n}", "key", key, "keepFor", "1m")), 1L, 23L))
			.isEqualTo(key(parse("numbers", Map.of("name", "n", "key", key)), 1L, 23L));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#text + #number", "{#uuid, #text + #text.length()}", "'' + #level + #number",
			"'' + #kind + #text", "#level.name() + #number", "'claim:' + @user.id() + #number",
			"@user.name + @user.prefix", "(#number > 0 ? 'A' : 'A1') + #number",
			"#number > 0 ? #text + #number : 'none'", "('c' + #text + #number).toLowerCase()",
			"'c' + {#text, 'x'} + #number" })
	void otherJoinedValuesAreRejected(String key) {
		assertThat(rejection("mixed", "key", key)).contains("without a separator");
	}

	@ParameterizedTest
	@ValueSource(strings = { "#text + ':' + #number", "#text + #uuid", "#uuid.toString() + #number",
			"'' + #kind + #number", "#text + #day", "T(java.io.File).separator + #text", "#root.methodName + #text",
			"'n:' + (#number + 1)", "#number * 1000 + #text.length()", "T(String).format('%08d%s', #number, #text)",
			"#kind.name() + #number", "#kind.name().toLowerCase() + #number", "#number + #kind.name()",
			"(#number > 0 ? 'in' : 'out') + #text", "@user.prefix + #text", "@user.name + #number",
			"@user.name.concat(#number)", "#text + @user.token()", "#uuid.class.simpleName + #number",
			"T(String).join(':', #text, #text)" })
	void unambiguousConcatenationIsAccepted(String key) {
		assertThat(key(kept("mixed", key), mixed()).parts()).hasSize(1)
			.isEqualTo(key(parse("mixed", Map.of("name", "n", "key", key)), mixed()).parts());
	}

	@ParameterizedTest
	@ValueSource(strings = { "@user.name + #text", "#text + @user.name", "@user.name.concat(#text)",
			"@user.login + #number", "'c' + @user.subject() + #number", "@user.login.toString() + #number" })
	void suppliedValueWithoutASeparatorIsRejectedByTheCall(String key) {
		LockOperation operation = kept("mixed", key);
		String message = assertThatIllegalArgumentException().isThrownBy(() -> key(operation, mixed()))
			.withMessageContaining("without a separator")
			.actual()
			.getMessage();
		String corrected = message.replaceAll(".*Write (.*) in the expression.*", "$1");
		assertThat(key(kept("mixed", corrected), mixed()).parts().getFirst()).contains(":");
	}

	@ParameterizedTest
	@ValueSource(strings = { "'refund:' + #user + ':' + #request", "refund:#{#user}:#{#request}",
			"T(String).format('%d:%s', #user, #request)", "'%d:%s'.formatted(#user, #request)",
			"#user + ':' + T(java.util.Objects).toString(#request)", "T(String).join(':', '' + #user, #request)",
			"new StringBuilder().append(#user).append(':').append('' + #request).toString()",
			"('r:' + #user + ':' + #request).toUpperCase()", "#user + ':' + (#amount > 0 ? #request : 'none')",
			"#user + ':' + (null ?: #request)", "{#user, #request}", "@user.name + ':' + #request",
			"@user.digest(#user + ':' + #request)", "#user + ':' + #request?.trim()",
			"#user + ':' + T(java.util.Optional).ofNullable(#request)" })
	void missingValueIsRejectedIfAnotherArgumentCanDifferAndTheSuggestedPartWorks(String key) {
		LockOperation operation = kept("refund", key);
		assertThatIllegalArgumentException().isThrownBy(() -> key(operation, 1L, "", 10));
		String message = assertThatIllegalArgumentException().isThrownBy(() -> key(operation, 1L, null, 10))
			.withMessageContaining("duplicate of unrelated calls")
			.actual()
			.getMessage();
		String part = message.replaceAll(".*write that part as \\((.*) \\?: 'null'\\).*", "$1");
		assertThat(key(kept("refund", key.replace(part, "(" + part + " ?: 'null')")), 1L, null, 10).parts()).hasSize(1);
		assertThat(key(operation, 1L, "r", 10))
			.isEqualTo(key(parse("refund", Map.of("name", "n", "key", key)), 1L, "r", 10));
	}

	@Test
	void missingValueIsRejectedInAnyPartAndInAnyKeyOfLockAll() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> key(kept("refund", "#user", "'r:' + #request"), 1L, null, 10))
			.withMessageContaining("#request is null or empty");
		LockOperation all = parse("batch",
				Map.of("name", "n", "lockAll", "#requests.!['r:' + #this]", "keepFor", "1m"));
		assertThat(all.requests(null, new Object[] { List.of("a", "b") })).hasSize(2);
		assertThatIllegalArgumentException().isThrownBy(() -> key(all, Arrays.asList("a", null)))
			.withMessageContaining("#this is null or empty")
			.withMessageNotContaining("condition");
	}

	@Test
	void methodOfAKeyIsCalledOnce() {
		key(kept("texts", "'r:' + @user.next() + ':' + #id.trim()"), "1", null);
		key(kept("count", "'r:' + #user.next()"), this.user);
		assertThat(this.user.next()).isEqualTo(3);
	}

	@Test
	void interfaceWithOneImplementationIsAcceptedUntilACallHasAnother() {
		LockOperation operation = kept("order", "#id");
		assertThat(key(operation, new DefaultOrderId(7)).parts()).containsExactly("7");
		OrderId unknown = (OrderId) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { OrderId.class }, (_, _, _) -> "7");
		assertThatIllegalArgumentException().isThrownBy(() -> key(operation, unknown))
			.withMessageContaining("Add the part \"#id.class.simpleName\"");
	}

	@Test
	void interfaceWithoutAKnownImplementationIsRejected() {
		assertThat(rejection("plugin", "key", "#id")).contains("without its class");
	}

	@Test
	void recordThatIsDeclaredAsAnObjectNeedsItsClass() {
		assertThat(key(kept("any", "#value"), List.of(1L, Kind.PAY)).parts()).containsExactly("[1,PAY]");
		assertThatIllegalArgumentException().isThrownBy(() -> key(kept("any", "#value"), new Paid(1)))
			.withMessageContaining("Add the part \"#value.class.simpleName\"");
		LockOperation corrected = kept("any", "#value", "#value.class.simpleName");
		assertThat(key(corrected, new Paid(1))).isNotEqualTo(key(corrected, new Refunded(1)));
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "'request:' + #id", "request:#{#id}", "#id + ':' + #variant", "T(String).format('r:%s', #id)",
					"#root.methodName + ':' + #id", "T(java.io.File).separator + #id", "{'r', #id}" })
	void callWithoutAnyValueIsRejectedAndTheSuggestedConditionWorks(String key) {
		for (String missing : new String[] { null, "" }) {
			String message = assertThatIllegalArgumentException()
				.isThrownBy(() -> key(kept("texts", key), missing, null))
				.withMessageContaining("duplicate of unrelated calls")
				.actual()
				.getMessage();
			LockOperation corrected = parse("texts",
					Map.of("key", key, "condition", message.replaceAll(".*condition = \"(.*?)\".*", "$1")));
			assertThat(corrected.applies(null, new Object[] { missing, null })).isFalse();
			assertThat(corrected.applies(null, new Object[] { "1", null })).isTrue();
			assertThat(corrected.applies(null, new Object[] { missing, "v" })).isEqualTo(key.contains("#variant"));
		}
		assertThat(key(kept("texts", key), "1", null)).isNotEqualTo(key(kept("texts", key), "2", null));
		assertThat(key(parse("texts", Map.of("name", "${:n}", "key", key, "keepFor", "1m")), null, null))
			.isEqualTo(key(parse("texts", Map.of("name", "n", "key", key)), null, null));
	}

	@ParameterizedTest
	@ValueSource(strings = { "(#request ?: '')", "T(java.util.Optional).ofNullable(#request).orElse('')",
			"T(java.util.Objects).toString(#request, '')" })
	void explicitEmptyDefaultIsAccepted(String part) {
		assertThat(key(kept("refund", "#user + ':' + " + part), 1L, null, 10).parts()).containsExactly("1:");
	}

	@Test
	void recordInOnePartIsNotTakenForTheObjectOfAnother() {
		assertThat(key(kept("paid", "#paid", "#value"), new Paid(1), 7L).parts()).hasSize(2);
	}

	@Test
	void missingValueIsAcceptedInAKeyOfAllArgumentsOrWithADefault() {
		assertThat(key(kept("texts", "#id", "'v:' + #variant"), "1", null).parts()).containsExactly("1", "v:null");
		assertThat(key(kept("texts", "'r:' + (#id ?: 'all')"), null, null).parts()).containsExactly("r:all");
		assertThat(key(kept("texts", "'r:' + T(java.util.Objects).toString(#id, 'all')"), null, null).parts())
			.containsExactly("r:all");
		assertThat(key(kept("texts", "@user.name + ':' + #id + ':' + #variant"), null, null).parts())
			.containsExactly("ann:null:null");
	}

	@ParameterizedTest
	@ValueSource(strings = { "#event", "#envelope", "#events", "{#event, 1}", "#open" })
	void subtypesWithEqualFieldsAreRejectedAndTheSuggestedPartsDiffer(String key) {
		LockOperation corrected = kept("events", suggestedParts(rejection("events", "key", key)));
		assertThat(key(corrected, arguments(new Paid(1)))).isNotEqualTo(key(corrected, arguments(new Refunded(1))))
			.isEqualTo(key(corrected, arguments(new Paid(1))));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#event", "#events" })
	void remedyForLockAllDistinguishesSubtypes(String keys) {
		String suggested = rejection("events", "lockAll", keys)
			.replaceAll(".*replace \\S+ with (.*?)\\. Alternatively.*", "$1");
		LockOperation corrected = parse("events", Map.of("name", "n", "lockAll", suggested, "keepFor", "1m"));
		assertThat(key(corrected, arguments(new Paid(1)))).isNotEqualTo(key(corrected, arguments(new Refunded(1))));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#event.id", "'e:' + #event", "#reference", "{#event.class.name, #event}" })
	void keyThatNeedsNoClassIsAccepted(String key) {
		assertThat(key(kept("events", key), arguments(new Paid(1))).parts()).hasSize(1);
	}

	private static Object[] mixed() {
		return new Object[] { "t", 1L, new UUID(1, 2), Kind.PAY, Level.L1, LocalDate.EPOCH };
	}

	private static Object[] arguments(Event event) {
		return new Object[] { event, new Envelope(event, 1), List.of(event), event, new ByNumber(1) };
	}

	private static String[] suggestedParts(String message) {
		return message.replaceAll(".*Write key = \\{ \"(.*?)\" }\\..*", "$1").split("\", \"");
	}

	private static LockKey key(LockOperation operation, Object... arguments) {
		return operation.requests(null, arguments).getFirst().key();
	}

	private String rejection(String method, String attribute, String value) {
		return assertThatExceptionOfType(InvalidDistributedLockException.class)
			.isThrownBy(() -> parse(method, Map.of("name", "n", attribute, value, "keepFor", "1m")))
			.actual()
			.getMessage();
	}

	private LockOperation kept(String method, String... key) {
		return parse(method, Map.of("name", "n", "key", key, "keepFor", "1m"));
	}

	private LockOperation parse(String name, Map<String, ?> attributes) {
		Method method = Stream.of(Requests.class.getMethods())
			.filter((each) -> each.getName().equals(name))
			.findFirst()
			.orElseThrow();
		return this.parser.parse(MergedAnnotation.of(method, DistributedLock.class, attributes), method,
				Requests.class);
	}

	enum Kind {

		PAY, PAYOUT

	}

	enum Level {

		L1, L12

	}

	public interface Identified {

		long id();

	}

	public sealed interface Event extends Identified {

	}

	public record Paid(long id) implements Event {
	}

	public record Refunded(long id) implements Event {
	}

	public record Envelope(Event event, int version) {
	}

	sealed interface Reference {

	}

	record ByNumber(long number) implements Reference {
	}

	record ByUuid(UUID uuid) implements Reference {
	}

	record ByLine(long number, int line) implements Reference {
	}

	public interface OrderId {

	}

	record DefaultOrderId(long value) implements OrderId {
	}

	interface PluginId {

	}

	public static class User {

		private int calls;

		public long id() {
			return 1;
		}

		public Object subject() {
			return id();
		}

		public Object token() {
			return new UUID(3, 4);
		}

		public String getName() {
			return "ann";
		}

		public String getLogin() {
			return "ann1";
		}

		public String getPrefix() {
			return "shop:";
		}

		public int digest(String text) {
			return text.hashCode();
		}

		public int next() {
			return ++this.calls;
		}

	}

	static class Requests {

		public void refund(long user, String request, int amount) {
		}

		public void batch(List<String> requests) {
		}

		public void count(User user) {
		}

		public void order(OrderId id) {
		}

		public void plugin(PluginId id) {
		}

		public void paid(Paid paid, Object value) {
		}

		public void any(Object value) {
		}

		public void numbers(Long a, Long b) {
		}

		public void mixed(String text, long number, UUID uuid, Kind kind, Level level, LocalDate day) {
		}

		public void texts(String id, String variant) {
		}

		public void events(Event event, Envelope envelope, List<Event> events, Identified open, Reference reference) {
		}

	}

}
