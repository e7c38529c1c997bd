package io.distributedlock;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

import io.distributedlock.text.KeyForm;
import io.distributedlock.text.KeyPart;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * What is locked: a name of low cardinality ({@code stock}) and the parts that tell one
 * instance from another ({@code 42}). A key without parts is one lock for the whole name.
 * <p>
 * Two keys are equal if and only if their names and parts are equal: {@code ("a", "b:c")}
 * is never the same lock as {@code ("a:b", "c")}.
 * <p>
 * Immutable and safe for use by many threads.
 */
public final class LockKey {

	/** Longest {@linkplain #id() id}, in bytes; what is longer is hashed. */
	public static final int MAX_ID_LENGTH = 512;

	/** Longest name, in characters. */
	public static final int MAX_NAME_LENGTH = 128;

	/** The most characters of a key's parts that are retained after a call. */
	private static final int MAX_RETAINED_LENGTH = 1024;

	private static final String PLAIN_PUNCTUATION = "._-";

	/** Is never part of an encoded name or part. */
	private static final char HASHED = '~';

	/** Begins the part that scoping puts before the other parts of a key. */
	private static final String TENANT_PREFIX = "@tenant=";

	private static final String ENCODED_TENANT_PREFIX = ":%40tenant%3D";

	private final String name;

	private final String id;

	/**
	 * Null if all can be read from the id, as it mostly can: the parts would be a third
	 * of what a key costs, and only operators look at them.
	 */
	private final @Nullable Details details;

	/** Null unless the key combines several values and has not been scoped. */
	private final @Nullable KeyForm form;

	private LockKey(String name, List<String> parts, @Nullable KeyForm form) {
		this.name = name;
		this.form = form;
		this.id = id(name, parts);
		this.details = (this.id.indexOf(HASHED) >= 0) ? new Details(parts, null) : null;
	}

	private LockKey(String name, String id, @Nullable Details details) {
		this.name = name;
		this.form = null;
		this.id = id;
		this.details = details;
	}

	/**
	 * Makes a key.
	 * @param name what the lock protects; not blank, at most {@value #MAX_NAME_LENGTH}
	 * characters
	 * @param parts what tells this instance from the others; strings, numbers, booleans,
	 * characters, UUIDs, URIs, enum constants (by name), {@code java.time} values and
	 * dates, or records, value objects, optionals, lists, arrays, sets and maps of these.
	 * None may be null or blank. A value object is represented by the fields that its
	 * {@code equals} method compares. The scale of a {@link BigDecimal} is significant:
	 * 42 and 42.00 are two keys
	 * @return the key
	 * @throws IllegalArgumentException if the name or a part is not usable; the message
	 * says which and why
	 */
	public static LockKey of(String name, @Nullable Object... parts) {
		if (name.isBlank()) {
			throw new IllegalArgumentException(
					"The lock name is blank. Use a name that describes the protected resource, such as \"stock\".");
		}
		if (name.length() > MAX_NAME_LENGTH) {
			throw new IllegalArgumentException("The lock name '" + Printable.of(name.substring(0, 32)) + "...' has "
					+ name.length() + " characters, but at most " + MAX_NAME_LENGTH
					+ " are allowed. Move the variable part into the key.");
		}
		if (parts.length == 1) {
			KeyPart part = KeyParts.of(name, parts[0], 0);
			return new LockKey(name, List.of(part.text()), part.form());
		}
		List<String> texts = new ArrayList<>(parts.length);
		for (int i = 0; i < parts.length; i++) {
			texts.add(KeyParts.of(name, parts[i], i).text());
		}
		return new LockKey(name, List.copyOf(texts), KeyForm.of(KeyForm.Kind.PARTS, parts.length));
	}

	private static String id(String name, List<String> parts) {
		if (parts.size() == 1 && name.length() + parts.get(0).length() < MAX_ID_LENGTH
				&& plainLength(name) == name.length() && plainLength(parts.get(0)) == parts.get(0).length()) {
			return name + ':' + parts.get(0);
		}
		StringBuilder id = new StringBuilder(name.length() + 24);
		encode(name, id);
		for (String part : parts) {
			id.append(':');
			encode(part, id);
		}
		if (id.length() <= MAX_ID_LENGTH) {
			return id.toString();
		}
		// A hash cannot meet a key that only looks like one.
		StringBuilder hashed = new StringBuilder(MAX_ID_LENGTH);
		encode(name, hashed);
		if (hashed.length() > MAX_ID_LENGTH - 66) {
			hashed.setLength(0);
		}
		else {
			hashed.append(':');
		}
		return hashed.append(HASHED).append(sha256(id.toString())).toString();
	}

	private static void encode(String text, StringBuilder to) {
		int plain = plainLength(text);
		to.append(text, 0, plain);
		if (plain == text.length()) {
			return;
		}
		ByteBuffer bytes;
		try {
			bytes = StandardCharsets.UTF_8.newEncoder()
				.onMalformedInput(CodingErrorAction.REPORT)
				.encode(CharBuffer.wrap(text, plain, text.length()));
		}
		catch (CharacterCodingException ex) {
			throw new IllegalArgumentException(
					"A lock name or key contains an unpaired surrogate character. It cannot be"
							+ " encoded, so two different keys could collide. Use a well-formed Unicode string.",
					ex);
		}
		while (bytes.hasRemaining()) {
			byte b = bytes.get();
			if (b >= 0 && isPlain((char) b)) {
				to.append((char) b);
			}
			else {
				to.append('%');
				to.append(Character.toUpperCase(Character.forDigit((b >> 4) & 0xF, 16)));
				to.append(Character.toUpperCase(Character.forDigit(b & 0xF, 16)));
			}
		}
	}

	/** Returns the length of the prefix that needs no encoding. */
	private static int plainLength(String text) {
		int plain = 0;
		while (plain < text.length() && isPlain(text.charAt(plain))) {
			plain++;
		}
		return plain;
	}

	private static boolean isPlain(char c) {
		return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z')
				|| PLAIN_PUNCTUATION.indexOf(c) >= 0;
	}

	private static String sha256(String text) {
		try {
			byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.US_ASCII));
			return HexFormat.of().formatHex(digest);
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("Every Java platform has SHA-256", ex);
		}
	}

	/**
	 * Returns what the lock protects.
	 * @return the name, never blank
	 */
	public String name() {
		return this.name;
	}

	/**
	 * Returns what tells this instance from the others.
	 * @return the parts as text, unmodifiable, empty for one lock per name
	 */
	public List<String> parts() {
		if (this.details != null) {
			return this.details.parts();
		}
		String[] encoded = this.id.split(":");
		return Arrays.stream(encoded).skip(1).map(Printable::decode).toList();
	}

	/**
	 * Returns the key of this lock for a tenant, as a {@link LockTenantResolver} creates
	 * it. Its first part is {@code @tenant=} followed by the tenant. A resolver does not
	 * scope the result again, and removes the tenant if it declares the name
	 * {@linkplain LockTenantResolver#isGlobal global}.
	 * @param tenant the tenant, which replaces the one that this key has
	 * @return the key
	 * @throws IllegalArgumentException if the tenant is null or blank
	 */
	public LockKey forTenant(String tenant) {
		if (tenant == null || tenant.isBlank()) {
			throw new IllegalArgumentException("The tenant of lock '" + toDisplayString() + "' is null or blank."
					+ " Specify a tenant, or use LockRequest.asGlobal() if all tenants share this lock.");
		}
		return withoutTenant().scoped(tenant);
	}

	/**
	 * Returns the tenant that this key is scoped to.
	 * @return the tenant, or {@code null} if there is none
	 */
	public @Nullable String tenant() {
		String tenant = isScoped() ? parts().get(0).substring(TENANT_PREFIX.length()) : "";
		return tenant.isEmpty() ? null : tenant;
	}

	/**
	 * Returns the key that the application specified.
	 * @return the key before it was scoped, or this key if it is not scoped
	 */
	public LockKey withoutTenant() {
		LockKey unscoped = (this.details != null) ? this.details.unscoped() : null;
		return (unscoped != null) ? unscoped : this;
	}

	/**
	 * Returns whether this key is the result of scoping. The text of a part cannot make
	 * this true, so input cannot select the lock of another tenant.
	 */
	boolean isScoped() {
		return this.details != null && this.details.unscoped() != null;
	}

	@Nullable KeyForm form() {
		return withoutTenant().form;
	}

	LockKey scoped(String tenant) {
		List<String> parts = new ArrayList<>(parts());
		parts.add(0, TENANT_PREFIX + tenant);
		return new LockKey(this.name, id(this.name, parts), new Details(List.copyOf(parts), this));
	}

	/**
	 * Returns the stored form of a key that needs no tenant from the resolver. A global
	 * key that begins like a scoped one gets the empty tenant, which no caller can have.
	 */
	LockKey escaped() {
		if (isScoped()) {
			return this;
		}
		List<String> parts = (this.details != null || this.id.contains(ENCODED_TENANT_PREFIX)) ? parts() : List.of();
		return (!parts.isEmpty() && parts.get(0).startsWith(TENANT_PREFIX)) ? scoped("") : this;
	}

	/**
	 * Returns the form in which stores and endpoints name this key: name and parts,
	 * percent-encoded except {@code [A-Za-z0-9._-]} and joined by colons. Longer than
	 * {@value #MAX_ID_LENGTH} bytes, the parts are replaced by {@code ~} and the SHA-256
	 * of the whole.
	 * @return the id, ASCII, the same for equal keys only
	 */
	public String id() {
		return this.id;
	}

	/**
	 * Returns the name and the parts as they were written, joined by colons, for messages
	 * and logs. Control characters are escaped, and a hash replaces parts of more than
	 * {@value #MAX_ID_LENGTH} characters. Different keys can have the same text, so use
	 * {@link #id()} as an identifier.
	 * @return the text, which is safe to log
	 */
	public String toDisplayString() {
		if (this.details != null) {
			String text = this.name + (parts().isEmpty() ? "" : ":") + String.join(":", parts());
			if (text.length() <= MAX_ID_LENGTH) {
				return Printable.of(text);
			}
		}
		return Printable.ofId(this.id);
	}

	/**
	 * Returns an equal key of limited size, for state that outlives a call.
	 * @return this key, or a key whose only part is the hash if the parts are very long
	 */
	LockKey compact() {
		boolean tooLong = this.details != null && this.id.indexOf(HASHED) >= 0
				&& parts().stream().mapToLong((part) -> part.length() + 1).sum() > MAX_RETAINED_LENGTH;
		return tooLong ? idOnly() : this;
	}

	/** Returns the key with a hashed id, whose parts are unknown. */
	static LockKey hashed(String name, String id) {
		return new LockKey(name, id, null);
	}

	/** Returns an equal key that retains no parts. */
	LockKey idOnly() {
		return new LockKey(this.name, this.id, null);
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return this == other || (other instanceof LockKey that && this.id.equals(that.id));
	}

	@Override
	public int hashCode() {
		return this.id.hashCode();
	}

	/**
	 * Returns the {@linkplain #id() id}, which is safe to log.
	 * @see #toDisplayString()
	 */
	@Override
	public String toString() {
		return this.id;
	}

	/**
	 * What a hashed or scoped key knows in addition to its id.
	 *
	 * @param parts all parts, including that of the tenant
	 * @param unscoped the key before it was scoped, or null if it is only hashed
	 */
	private record Details(List<String> parts, @Nullable LockKey unscoped) {
	}

}
