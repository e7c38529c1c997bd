package io.distributedlock.boot.autoconfigure.endpoint;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.util.StringUtils;

/**
 * The keys that a request can refer to. A request names a lock by its name and parts
 * ({@code stock/42}) or by its id ({@code stock:42}). Because names may contain slashes
 * and colons, and the server has already decoded the request, one text can refer to
 * several keys.
 *
 * @param keys the possible keys, in order of precedence
 * @param fallback the key to report if none is in use
 * @param incomplete why the request may refer to a key that is not in the list, or null
 */
record LockPath(List<LockKey> keys, LockKey fallback, @Nullable String incomplete) {

	/** Each colon doubles the number of keys that the store is queried for. */
	private static final int MAX_COLONS = 6;

	private static final Pattern HASHED_ID = Pattern.compile("(.*:)?~[0-9a-f]{64}");

	private static final String USE_PARTS = " Specify the name and the parts of the key as path segments, or the"
			+ " name in the path and the parts in the 'key' parameter.";

	static String name(String[] path) {
		if (path.length == 0) {
			throw new InvalidEndpointRequestException("The name of the lock is missing",
					"Specify the lock name in the path.");
		}
		return path[0];
	}

	static String[] parts(String[] path) {
		return Arrays.copyOfRange(path, 1, path.length);
	}

	/**
	 * Parses a request.
	 * @param name the first path segment, or an id
	 * @param parts the other path segments
	 * @param encoded the parameter {@code key}
	 * @param local the keys that this instance holds or waits for
	 * @throws IllegalArgumentException if the request cannot refer to any key
	 */
	static LockPath parse(String name, String[] parts, @Nullable String encoded, List<LockKey> local) {
		List<String> segments = Stream.concat(Stream.of(name), Stream.of(parts)).toList();
		String text = String.join("/", segments);
		if (encoded != null) {
			return withKeyParameter(text, parts.length > 0, encoded, local);
		}
		Set<LockKey> keys = new LinkedHashSet<>();
		for (int end = 1; end <= Math.min(segments.size(), LockKey.MAX_NAME_LENGTH / 2); end++) {
			int length = end;
			add(keys, () -> LockKey.of(String.join("/", segments.subList(0, length)),
					segments.subList(length, segments.size()).toArray()));
		}
		Set<LockKey> ids = ids(text, parts.length == 0);
		keys.addAll(ids);
		if (parts.length == 0 && text.indexOf(' ') >= 0) {
			// The server reads a plus sign that was pasted into a parameter as a space.
			keys.addAll(ids(text.replace(' ', '+'), true));
		}
		local.stream().filter((key) -> key.id().equals(text) || decoded(key).equals(text)).forEach(keys::add);
		if (keys.isEmpty()) {
			// Throws an exception that explains what is wrong with the name or a part.
			keys.add(LockKey.of(name, (Object[]) parts));
		}
		LockKey fallback = ((parts.length == 0 && !ids.isEmpty()) ? ids : keys).iterator().next();
		return new LockPath(List.copyOf(keys), fallback, incomplete(text, parts.length == 0));
	}

	/**
	 * Returns the keys that differ from the given one only in whether the request was
	 * URL-encoded, such as {@code a b} and {@code a%20b}.
	 */
	Stream<LockKey> otherReadings(LockKey key) {
		return this.keys.stream().filter((other) -> encodes(other, key) || encodes(key, other));
	}

	private static boolean encodes(LockKey literal, LockKey key) {
		return literal.id().contains("%25") && decoded(literal).equals(key.id());
	}

	/** Returns a query that selects only this key, with its name in the path. */
	static String keyParameter(LockKey key) {
		String parts = key.id().substring(key.id().indexOf(':') + 1);
		return "?key=" + URLEncoder.encode(parts, StandardCharsets.UTF_8);
	}

	private static LockPath withKeyParameter(String name, boolean severalSegments, String encoded,
			List<LockKey> local) {
		LockKey key = encoded.startsWith("~") ? hashed(name, encoded, local) : LockKey.of(name, decode(encoded));
		return new LockPath(List.of(key), key, severalSegments
				? "The key is specified both in the path and in the 'key' parameter. Use only one of them." : null);
	}

	private static Set<LockKey> ids(String text, boolean singleSegment) {
		Set<LockKey> keys = new LinkedHashSet<>();
		add(keys, () -> key(Arrays.asList(decode(text))));
		String[] pieces = text.split(":", -1);
		add(keys, () -> key(List.of(pieces)));
		int colons = pieces.length - 1;
		if (singleSegment && colons > MAX_COLONS) {
			add(keys, () -> key(List.of(text.split(":", 2))));
		}
		else if (colons <= MAX_COLONS) {
			for (int literal = 1; literal < (1 << colons); literal++) {
				List<String> joined = join(pieces, literal);
				add(keys, () -> key(joined));
			}
		}
		return keys;
	}

	/** Joins pieces at the colons whose bit is set, since an id has those encoded. */
	private static List<String> join(String[] pieces, int literalColons) {
		List<String> joined = new ArrayList<>(List.of(pieces[0]));
		for (int i = 1; i < pieces.length; i++) {
			boolean literal = (literalColons & (1 << (i - 1))) != 0;
			joined.add(literal ? joined.remove(joined.size() - 1) + ":" + pieces[i] : pieces[i]);
		}
		return joined;
	}

	private static @Nullable String incomplete(String text, boolean singleSegment) {
		if (HASHED_ID.matcher(text).matches()) {
			return "The id is the hash of a long key that this instance neither holds nor waits for." + USE_PARTS;
		}
		if (text.contains(SanitizableData.SANITIZED_VALUE)) {
			return "The id is sanitized, so it does not identify one lock." + USE_PARTS;
		}
		if (singleSegment && text.chars().filter((c) -> c == ':').count() > MAX_COLONS) {
			return "The id has too many colons to determine which of them separate parts." + USE_PARTS;
		}
		return null;
	}

	private static void add(Set<LockKey> keys, Supplier<LockKey> key) {
		try {
			keys.add(key.get());
		}
		catch (IllegalArgumentException notAKey) {
			// Another interpretation may be valid.
		}
	}

	private static LockKey key(List<?> nameAndParts) {
		return LockKey.of(nameAndParts.get(0).toString(), nameAndParts.subList(1, nameAndParts.size()).toArray());
	}

	private static Object[] decode(String encoded) {
		return Stream.of(encoded.split(":", -1))
			.map((part) -> StringUtils.uriDecode(part, StandardCharsets.UTF_8))
			.toArray();
	}

	private static String decoded(LockKey key) {
		return StringUtils.uriDecode(key.id(), StandardCharsets.UTF_8);
	}

	// The parts of a hashed key cannot be computed, but they are known here if this
	// instance holds the lock or waits for it.
	private static LockKey hashed(String name, String hash, List<LockKey> local) {
		return local.stream()
			.filter((key) -> key.name().equals(name) && key.id().endsWith(hash))
			.findFirst()
			.orElseThrow(() -> new IllegalArgumentException("'" + hash
					+ "' is the hash of a long key that this instance neither holds nor waits for. Specify the"
					+ " parts of the key in the path, or send the request to the instance that lists the lock."));
	}

}
