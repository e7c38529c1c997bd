package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.time.LocalDate;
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

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests that a kept key distinguishes different requests, and applies each remedy.
 */
class KeptKeyTests {

	private final TestParser parser = new TestParser(new AspectSettings(true, LockSettings.DEFAULTS,
			(name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null), (text) -> text,
			new DefaultListableBeanFactory());

	@ParameterizedTest
	@ValueSource(strings = { "'claim:' + #a + #b", "#a + '' + #b", "claim:#{#a}#{#b}", "#a.toString() + #b",
			"#a.toString().concat(#b.toString())", "T(String).format('c:%d%d', #a, #b)", "'%s%s'.formatted(#a, #b)",
			"T(String).valueOf(#a) + #b", "'c' + #args[0] + #args[1]" })
	void joinedValuesAreRejectedAndTheSuggestedPartsDiffer(String key) {
		LockOperation corrected = kept("numbers", suggestedParts(rejection("numbers", "key", key)));
		assertThat(key(corrected, 1L, 23L)).isNotEqualTo(key(corrected, 12L, 3L)).isEqualTo(key(corrected, 1L, 23L));
		assertThat(key(parse("numbers", Map.of("name", "${:n}", "key", key, "keepFor", "1m")), 1L, 23L))
			.isEqualTo(key(parse("numbers", Map.of("name", "n", "key", key)), 1L, 23L));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#text + #number", "{#uuid, #text + #text.length()}", "'' + #level + #number",
			"'' + #kind + #text" })
	void otherJoinedValuesAreRejected(String key) {
		assertThat(rejection("mixed", "key", key)).contains("without a separator");
	}

	@ParameterizedTest
	@ValueSource(strings = { "#text + ':' + #number", "#text + #uuid", "#uuid.toString() + #number",
			"'' + #kind + #number", "#text + #day", "T(java.io.File).separator + #text", "#root.methodName + #text",
			"'n:' + (#number + 1)", "#number * 1000 + #text.length()", "T(String).format('%08d%s', #number, #text)" })
	void unambiguousConcatenationIsAccepted(String key) {
		assertThat(key(kept("mixed", key), "t", 1L, UUID.randomUUID(), Kind.PAY, Level.L1, LocalDate.EPOCH).parts())
			.hasSize(1);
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
			LockOperation corrected = parse("texts", Map.of("key", key, "condition", message.split("\"")[1]));
			assertThat(corrected.applies(null, new Object[] { missing, null })).isFalse();
			assertThat(corrected.applies(null, new Object[] { "1", null })).isTrue();
		}
		assertThat(key(kept("texts", key), "1", null)).isNotEqualTo(key(kept("texts", key), "2", null));
		assertThat(key(parse("texts", Map.of("name", "${:n}", "key", key, "keepFor", "1m")), null, null))
			.isEqualTo(key(parse("texts", Map.of("name", "n", "key", key)), null, null));
	}

	@Test
	void optionalValueIsAcceptedBesideAnotherOrWithADefault() {
		assertThat(key(kept("texts", "#id", "'v:' + #variant"), "1", null).parts()).containsExactly("1", "v:null");
		assertThat(key(kept("texts", "'r:' + (#id ?: 'all')"), null, null).parts()).containsExactly("r:all");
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

	static class Requests {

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
