package io.distributedlock.boot.autoconfigure.logging;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.LockKey;

/** Finds names that have equally long keys as parts, as a list or as a record. */
final class KeyForms {

	/** Limits the memory if an application generates lock names. */
	private static final int MAX_ENTRIES = 10_000;

	/** The first form by name and number of values. A name alone has been reported. */
	private final Map<List<?>, Character> forms = new ConcurrentHashMap<>();

	/** Returns whether this key is the first of its name to conflict with another. */
	boolean conflicts(LockKey key) {
		String id = key.withoutTenant().id();
		int start = id.indexOf(':') + 1;
		char form = (id.indexOf(':', start) > 0) ? ':'
				: id.startsWith("%5B", start) ? '[' : id.startsWith("%28", start) ? '(' : 0;
		if (start == 0 || form == 0) {
			return false;
		}
		List<?> size = List.of(key.name(), countValues(id, start, form == ':'));
		Character first = this.forms.computeIfAbsent(size, (absent) -> (this.forms.size() < MAX_ENTRIES) ? form : null);
		return first != null && first != form && this.forms.putIfAbsent(List.of(key.name()), form) == null;
	}

	/** Counts the parts of an id, or the outermost values of its percent-encoded part. */
	static int countValues(String id, int start, boolean parts) {
		int values = 1;
		for (int i = start, depth = 0; i < id.length(); i++) {
			switch ((id.charAt(i) == '%' && !parts) ? Integer.parseInt(id, i + 1, i + 3, 16) : id.charAt(i)) {
				case '\\' -> i += 3;
				case '[', '(', '{' -> depth++;
				case ']', ')', '}' -> depth--;
				case ',' -> values += (depth == 1) ? 1 : 0;
				case ':' -> values += parts ? 1 : 0;
			}
		}
		return values;
	}

}
