package io.distributedlock.engine.acquire;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.LockKey;
import io.distributedlock.hook.Internals;
import io.distributedlock.text.KeyForm;
import io.distributedlock.text.Printable;

/**
 * Rejects a key whose name has been used with equally many values in another form. Such
 * keys are different locks even if their values are equal.
 * <p>
 * The first form of a name is never replaced, so at most one of two concurrent forms
 * passes.
 */
final class KeyForms {

	/** Limits the memory if an application generates lock names. */
	private static final int MAX_ENTRIES = 10_000;

	private final Map<Usage, KeyForm> firstForms = new ConcurrentHashMap<>();

	/**
	 * Checks the key of an acquisition.
	 * @param key the key
	 * @throws IllegalArgumentException if its name has been used with another form
	 */
	void check(LockKey key) {
		KeyForm form = Internals.ACCESS.form(key);
		if (form == null) {
			return;
		}
		Usage usage = new Usage(key.name(), form.values());
		KeyForm first = this.firstForms.get(usage);
		if (first == null && this.firstForms.size() < MAX_ENTRIES) {
			first = this.firstForms.putIfAbsent(usage, form);
		}
		if (first != null && first.kind() != form.kind()) {
			String name = Printable.of(key.name());
			throw new IllegalArgumentException("The key of lock '" + name + "' is " + form + ", but an earlier key was "
					+ first + ". Equal values in these forms would not exclude each other. Write the values as one list"
					+ " everywhere: key = \"{#a, #b}\", lockAll = \"#items.![{a, b}]\", or List.of(a, b) in code. If the"
					+ " keys protect different data, use different names. To keep the current locks, write name = \"${:"
					+ name + "}\" in each annotation with a list or record, and in code replace such a value with"
					+ " LockKey.of(name, value).parts().get(0).");
		}
	}

	private record Usage(String name, int values) {
	}

}
