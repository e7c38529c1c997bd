package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.hook.Internals;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.SanitizableData;

/**
 * Converts a request to a key. The result depends only on the text of the request, so a
 * request for a free lock never selects a similar lock that is held.
 */
final class RequestedKeys {

	private static final Pattern HASH = Pattern.compile("~[0-9a-f]{64}");

	/** The id omits a name that is too long. */
	private static final Pattern HASHED_ID = Pattern.compile("(?:([^:]+):)?(" + HASH + ")");

	private RequestedKeys() {
	}

	static String name(String[] path) {
		if (path.length == 0) {
			throw LocksEndpoint.invalid("The name of the lock is missing. Specify it in the path.");
		}
		return path[0];
	}

	static String[] parts(String[] path) {
		return Arrays.copyOfRange(path, 1, path.length);
	}

	/**
	 * Returns the key for the parameters of an operation.
	 * @param name the lock name, or the id if there are no other parameters
	 * @param parts the parts of the key, which are not encoded
	 * @param restOfId the text that follows the name in the id
	 * @throws IllegalArgumentException if the parameters do not identify one key
	 */
	static LockKey of(String name, String[] parts, @Nullable String restOfId) {
		if (restOfId == null) {
			return (parts.length > 0) ? LockKey.of(name, (Object[]) parts) : ofId(name);
		}
		if (parts.length > 0) {
			throw new IllegalArgumentException(
					"The key is specified both in the path and in the 'key' parameter. Use only one of them.");
		}
		return ofId(LockKey.of(name).id() + ":" + restOfId);
	}

	/**
	 * Returns the key that has exactly this id. Any other text is a name and parts
	 * without encoding, as in {@code stock:@tenant=acme:42}.
	 */
	static LockKey ofId(String id) {
		Matcher hashed = HASHED_ID.matcher(id);
		if (hashed.matches()) {
			String name = hashed.group(1);
			return (name != null) ? ofHash(ofId(name).name(), hashed.group(2)) : Internals.ACCESS.hashed(id, id);
		}
		if (id.contains(SanitizableData.SANITIZED_VALUE)) {
			throw new IllegalArgumentException(
					"The id is sanitized, so it does not identify one lock. Specify the actual key.");
		}
		String[] pieces = id.split(":", -1);
		LockKey decoded = key(Stream.of(pieces).map(Printable::decode).toList());
		return decoded.id().equals(id) ? decoded : key(List.of(pieces));
	}

	static boolean isHash(String text) {
		return HASH.matcher(text).matches();
	}

	/** Returns the long key that has this name, without encoding, and this hash. */
	static LockKey ofHash(String name, String hash) {
		return Internals.ACCESS.hashed(name, LockKey.of(name).id() + ":" + hash);
	}

	private static LockKey key(List<String> nameAndParts) {
		return LockKey.of(nameAndParts.getFirst(), nameAndParts.stream().skip(1).toArray());
	}

}
