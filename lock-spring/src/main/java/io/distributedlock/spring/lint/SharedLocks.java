package io.distributedlock.spring.lint;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.expression.Attribute;
import io.distributedlock.spring.expression.ExpressionSite;
import io.distributedlock.spring.expression.ExpressionText;
import io.distributedlock.spring.expression.ExpressionText.Kind;
import io.distributedlock.spring.expression.ExpressionText.Segment;
import io.distributedlock.spring.method.DeclaredKey;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a name that all calls share although its author expects a lock for each
 * request.
 */
final class SharedLocks {

	// A variable, a call of a bean, or a static member, but not channel#general.
	private static final Pattern SPEL = Pattern.compile("(?<![\\p{L}\\p{N}])(#\\p{L}|@\\w+\\.\\w+|T\\([\\w.$]+\\)\\.)");

	private static final Pattern OPEN_END = Pattern.compile("(?<=[^-:_./])([-:_./]+|[-:_./]*%[sd])$");

	// The parameters that start a job or carry a result, and do not identify a request.
	private static final Pattern TECHNICAL = Pattern.compile("org\\.springframework\\.(boot\\.ApplicationArguments"
			+ "|(boot|cloud|context\\.event)\\..*Event|batch\\.core\\..*|ui\\.Model(Map)?|validation\\.(Errors|BindingResult))"
			+ "|org\\.quartz\\.JobExecutionContext|.*\\.ShardingContext|jakarta\\.servlet\\.http\\.HttpServletResponse"
			+ "|kotlin\\.coroutines\\.Continuation|java\\.lang\\.Runnable");

	private final ExpressionSite site;

	private final Corrections corrections;

	SharedLocks(ExpressionSite site) {
		this.site = site;
		this.corrections = new Corrections(site);
	}

	void check(DeclaredKey key, boolean kept) {
		boolean allowsKey = key.lockAll().isEmpty()
				&& key.parts().stream().allMatch((part) -> part.analysis().source() != null);
		checkName(key.ownName(), allowsKey ? List.of(key.annotation().getStringArray("key")) : null);
		if (key.named() && key.lockAll().isEmpty()
				&& key.parts().stream().allMatch((part) -> part.analysis().plain())) {
			checkPrefix(
					Stream.concat(Stream.of(key.name()), key.parts().stream().map((part) -> part.analysis().prefix()))
						.toList());
		}
		if (kept && key.parts().isEmpty() && key.lockAll().isEmpty()) {
			checkKept(key.name());
		}
	}

	/**
	 * Rejects an expression in the name of a lock, where it is not evaluated.
	 * @param key the parts of the key as they are written, or null if the annotation has
	 * an attribute that excludes a key
	 */
	private void checkName(String name, @Nullable List<String> key) {
		if (ExpressionText.isPlain(name)) {
			return;
		}
		List<Segment> segments = ExpressionText.segments(this.site.variables().asTemplate(name));
		List<String> parts = texts(segments, Kind.EXPRESSION).toList();
		if (parts.isEmpty() && !SPEL.matcher(name).find()) {
			return;
		}
		this.site.confirmation().requireAtStartup(() -> {
			Stream<String> moved = (parts.isEmpty() ? Stream.of(name) : parts.stream()).flatMap(
					(part) -> firstValid(Stream.concat(Stream.concat(Stream.of(part), this.corrections.proposals(part)),
							this.corrections.examples())));
			// Methods that share this name must still share the suggested one.
			String text = parts.isEmpty() ? "" : texts(segments, Kind.TEXT).collect(Collectors.joining());
			String suggested = Stream.of(text, name, "lock")
				.map(SharedLocks::words)
				.filter((words) -> !words.isEmpty())
				.findFirst()
				.orElseThrow();
			return new AnnotationProblem(
					"the name \"" + name + "\" contains an expression, but names are not evaluated, so all calls use"
							+ " the same name.",
					write(suggested,
							(key != null) ? Stream.concat(moved, key.stream()).distinct().toList() : List.of()));
		});
	}

	private static Stream<String> texts(List<Segment> segments, Kind kind) {
		return segments.stream().filter((segment) -> segment.kind() == kind).map(Segment::text);
	}

	/**
	 * Returns the words of a text as the name of a lock.
	 */
	static String words(String text) {
		return text.replaceAll("[^\\p{L}\\p{N}]+", "-").replaceAll("^-|-$", "");
	}

	/**
	 * Rejects a constant lock that was probably meant as the prefix of a key.
	 * @param constants the name, and the plain text of each key part
	 */
	private void checkPrefix(List<String> constants) {
		String last = constants.get(constants.size() - 1);
		if (!OPEN_END.matcher(last).find() || !hasBusinessParameters()) {
			return;
		}
		List<String> trimmed = constants.stream().map((text) -> OPEN_END.matcher(text).replaceAll("")).toList();
		this.site.confirmation()
			.requireAtStartup(() -> new AnnotationProblem(
					"\"" + last + "\" looks like the prefix of a key, but nothing is appended to it, so all calls share"
							+ " one lock.",
					writeExample(trimmed.get(0), trimmed.stream().skip(1).map(ExpressionText::quote))));
	}

	/**
	 * Rejects a lock without a key that stays locked after a call, if the calls can
	 * differ.
	 */
	private void checkKept(String name) {
		if (hasBusinessParameters()) {
			this.site.confirmation()
				.requireAtStartup(() -> new AnnotationProblem(
						"keepFor is set, but the lock has no key, so one call makes every other call a"
								+ " duplicate, regardless of its arguments.",
						writeExample(name, Stream.empty())
								+ " To compare the user and all arguments, set keyGenerator ="
								+ " DistributedLock.USER_AND_ARGUMENTS instead of the key."));
		}
	}

	private boolean hasBusinessParameters() {
		Method method = this.site.method();
		boolean runner = method.getName().equals("run")
				&& Arrays.equals(method.getParameterTypes(), new Class<?>[] { String[].class });
		return !runner && Arrays.stream(method.getParameterTypes())
			.anyMatch((type) -> !TECHNICAL.matcher(type.getName()).matches());
	}

	private String writeExample(String name, Stream<String> constants) {
		List<String> example = firstValid(this.corrections.examples()).toList();
		return example.isEmpty() ? "Add a parameter that identifies the request, and use it as the key."
				: write(name, Stream.concat(constants, example.stream()).toList())
						+ " Use the argument that identifies the request.";
	}

	private Stream<String> firstValid(Stream<String> proposals) {
		return new ExpressionRules(this.site, true).firstValid(Attribute.KEY, proposals).stream();
	}

	static String writeKey(Stream<String> parts) {
		return parts.map((part) -> "\"" + part.replace("\"", "\\\"") + "\"")
			.collect(Collectors.joining(", ", "Write key = { ", " }."));
	}

	private static String write(String name, List<String> key) {
		String parts = key.stream().map((part) -> "\"" + part + "\"").collect(Collectors.joining(", "));
		return "Write name = \"" + name + "\""
				+ (key.isEmpty() ? "" : ", key = " + ((key.size() == 1) ? parts : "{ " + parts + " }")) + ".";
	}

}
