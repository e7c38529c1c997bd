package io.distributedlock.mutations;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A Lua script with one fault. The patterns cover the syntax that the scripts use, not
 * the whole language.
 *
 * @param name the file, the function and the change, which are independent of the line
 * @param line the line of the change
 * @param source the changed script
 */
record LuaMutation(String name, long line, String source) {

	private static final Pattern STRING_OR_COMMENT = Pattern.compile("'[^'\\n]*'|--.*");

	private static final Pattern CONDITION = Pattern.compile("\\b(?:else)?if (.+?)\\s+then\\b", Pattern.DOTALL);

	private static final Pattern COMPARISON = Pattern.compile("(\\S+) (==|~=|<=|>=|<|>) (?=(\\S+))");

	private static final Pattern WRITE = Pattern.compile("\\b(p?call)\\('(SET|DEL|PEXPIRE|HDEL|ZREM)', [^,)]+");

	private static final Pattern FUNCTION = Pattern.compile("(?ms)^local function (\\w+)(?:[^\\n]* end$|.*?^end$)");

	private static final Map<String, String> NEGATIONS = Map.of("==", "~=", "~=", "==", "<", ">=", ">=", "<", ">", "<=",
			"<=", ">");

	/** Replies like a successful write. */
	private static final String SKIP = "local function skip(name) return name == 'SET' and { ok = 'OK' } or 1 end\n";

	static List<LuaMutation> allOf(String file, String source) {
		Script script = new Script(file, source);
		List<MatchResult> conditions = CONDITION.matcher(script.code).results().toList();
		conditions.forEach((condition) -> script.force(condition.start(1), condition.end(1)));
		COMPARISON.matcher(script.code)
			.results()
			.filter((found) -> conditions.stream().noneMatch((condition) -> contains(condition, found.start(2))))
			.forEach(script::negate);
		WRITE.matcher(source).results().forEach(script::remove);
		return script.mutations;
	}

	private static boolean contains(MatchResult match, int position) {
		return match.start() <= position && position < match.end();
	}

	private static final class Script {

		private final String file;

		private final String source;

		/** The source with placeholders for strings and comments. */
		private final String code;

		private final List<LuaMutation> mutations = new ArrayList<>();

		Script(String file, String source) {
			this.file = file;
			this.source = source;
			this.code = STRING_OR_COMMENT.matcher(source).replaceAll((found) -> "_".repeat(found.group().length()));
		}

		/**
		 * Makes a condition constant, and disables each of its operands. A negation would
		 * fail in the ordinary case, and so would not show that a check is tested.
		 */
		void force(int start, int end) {
			List<int[]> alternatives = operands(start, end, "or");
			boolean conjunction = alternatives.size() == 1;
			for (int[] operand : conjunction ? operands(start, end, "and") : alternatives) {
				force(operand[0], operand[1], conjunction);
			}
			force(start, end, !conjunction);
		}

		private void force(int start, int end, boolean value) {
			add((value ? "always " : "never ") + this.source.substring(start, end), start,
					replace(start, end, " " + value + " "));
		}

		private List<int[]> operands(int start, int end, String operator) {
			List<int[]> operands = new ArrayList<>();
			int from = start;
			int depth = 0;
			for (int at = start; at < end; at++) {
				depth += (this.code.charAt(at) == '(') ? 1 : 0;
				depth -= (this.code.charAt(at) == ')') ? 1 : 0;
				if (depth == 0 && this.code.startsWith(" " + operator + " ", at)) {
					operands.add(new int[] { from, at });
					from = at + operator.length() + 2;
				}
			}
			operands.add(new int[] { from, end });
			return operands;
		}

		void negate(MatchResult comparison) {
			add("negate " + this.source.substring(comparison.start(), comparison.end(3)), comparison.start(),
					replace(comparison.start(2), comparison.end(2), NEGATIONS.get(comparison.group(2))));
		}

		void remove(MatchResult write) {
			add("remove " + this.source.substring(write.start(2), write.end()).replace("',", ""), write.start(),
					SKIP + replace(write.start(1), write.end(1), "skip"));
		}

		private String replace(int start, int end, String replacement) {
			return this.source.substring(0, start) + replacement + this.source.substring(end);
		}

		private void add(String change, int position, String mutated) {
			String function = FUNCTION.matcher(this.code)
				.results()
				.filter((found) -> contains(found, position))
				.map((found) -> found.group(1))
				.findFirst()
				.orElse("main");
			String name = this.file + " " + function + ": " + change.strip().replaceAll("\\s+", " ");
			long line = 1 + this.source.chars().limit(position).filter((character) -> character == '\n').count();
			this.mutations.add(new LuaMutation(name, line, mutated));
		}

	}

}
