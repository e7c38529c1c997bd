package io.distributedlock.store.redis.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * The Lua scripts. Each file says what its keys, arguments and answers are.
 */
public enum LockScript {

	/** Asks for grants, and gives grants back. */
	LEASE("lease-start", "?server", "?guard", "lease-plain", "record", "time", "tokens", "enqueue", "next", "lease"),

	/** Gives a grant back and asks for the next. */
	EXCHANGE("record", "clock", "mark", "?server", "?guard-input", "?guard", "tokens", "next", "enqueue", "exchange"),

	/** Keeps grants alive. */
	RENEW("renew-plain", "record", "renew"),

	/** Gives a grant more tokens. */
	EXTEND("record", "clock", "mark", "tokens", "extend"),

	/** Writes the tokens of a quorum into a grant. */
	RAISE("record", "raise"),

	/** Reads the records that certain attempts hold. */
	VERIFY("record", "verify"),

	/** Replaces placeholders with the records of the holders. */
	RESTORE("record", "restore"),

	/** Checks whether holders still have their records. */
	CHECK("record", "clock", "next", "held", "check"),

	/** Identifies the primary, and restores the records that a new one lacks. */
	RECOVER("record", "clock", "next", "held", "server", "recover"),

	/** Gives the replicas a write to acknowledge. */
	REPLICATE("replicate"),

	/** Takes away what an attempt has. */
	ABANDON("record", "clock", "next", "abandon"),

	/** Asks for a share of a lock. */
	SHARE("record", "clock", "mark", "?server", "?guard-input", "?guard", "tokens", "next", "enqueue", "share",
			"share"),

	/** Keeps shares alive. */
	SHARE_RENEW("record", "clock", "next", "share-renew"),

	/** Gives a share its full ttl if nobody waits. */
	SHARE_EXTEND("record", "clock", "next", "share", "share-extend"),

	/** Gives a share back, or takes away what an attempt for one has. */
	SHARE_RELEASE("record", "clock", "next", "share", "share-release"),

	/** Turns a grant into a reader's share. */
	DOWNGRADE("record", "clock", "next", "share", "downgrade"),

	/** Asks for a lock for callers in strict order. */
	FAIR("record", "clock", "mark", "?server", "?guard-input", "?guard", "tokens", "next", "enqueue", "fair"),

	/** Gives a grant back to the next caller in strict order. */
	FAIR_RELEASE("record", "clock", "mark", "?server", "?guard-input", "?guard", "tokens", "next", "fair-release"),

	/** Tells what is known of a lock. */
	INSPECT("record", "clock", "inspect"),

	/** Ends a grant by its token. */
	FORCE_RELEASE("record", "clock", "next", "force-release"),

	/** Ends a kept period. */
	CLEAR_KEPT_KEY("record", "clock", "next", "clear-kept-key"),

	/** Tells of the server that has a key. */
	INFO("info"),

	/** Tells when locks were last taken under certain names. */
	MARKS("marks"),

	/** Finds commands that are not permitted. */
	PROBE("probe");

	/** Here native images look for them, too. */
	private static final String FOLDER = "/io/distributedlock/store/redis/";

	/** Marks the parts that only the guarded text has. */
	private static final String GUARDED = "?";

	private final List<String> parts;

	/** For each clock: plain, guarded, with copies, and guarded with copies. */
	private final AtomicReferenceArray<@Nullable ScriptText> texts = new AtomicReferenceArray<>(
			4 * ScriptClock.values().length);

	LockScript(String... parts) {
		this.parts = List.of(parts);
	}

	private String source(boolean guarded, boolean copies) {
		StringBuilder text = new StringBuilder();
		for (String part : this.parts.subList(0, this.parts.size() - 1)) {
			if (guarded || !part.startsWith(GUARDED)) {
				text.append(read("part-" + part.replace(GUARDED, "")));
			}
		}
		String source = text + read(this.parts.get(this.parts.size() - 1));
		if (!copies) {
			return source;
		}
		return "local function script()\n" + source.replace("local evicting = false", "local evicting = true") + "end\n"
				+ read("copies");
	}

	static String read(String name) {
		String file = name + ".lua";
		try (InputStream in = LockScript.class.getResourceAsStream(FOLDER + file)) {
			if (in == null) {
				throw new IllegalStateException("The script " + file + " is not on the classpath. In a native image,"
						+ " register io/distributedlock/store/redis/*.lua as resources.");
			}
			return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
		}
		catch (IOException ex) {
			throw new UncheckedIOException("Cannot read the script " + file, ex);
		}
	}

	/**
	 * Tells whether several operations can go out in one call, and are answered with a
	 * line for each.
	 */
	boolean answersInLines() {
		return this == LEASE || this == VERIFY || this == RESTORE || this == CHECK || this == RECOVER || renews();
	}

	/**
	 * Returns whether the reply is one string instead of an array. Redis allocates a
	 * separate reply buffer for each array that a script returns.
	 */
	public boolean returnsString() {
		return switch (this) {
			case INSPECT, INFO, MARKS, PROBE -> false;
			default -> true;
		};
	}

	/**
	 * Returns whether the script may be resent without notifying the engine. The first
	 * copy can be executed after later commands, so it must never shorten the ttl of a
	 * held lock.
	 */
	public boolean toleratesDuplicates() {
		return this == LEASE || this == FAIR || this == SHARE || this == RAISE || this == INSPECT || this == CHECK
				|| this == RECOVER;
	}

	/**
	 * Tells whether it only keeps alive what is there.
	 */
	public boolean renews() {
		return this == RENEW || this == SHARE_RENEW || this == REPLICATE;
	}

	/**
	 * Returns the text that asks for the time in a certain way.
	 */
	public ScriptText text(ScriptClock clock) {
		return text(clock, false, false);
	}

	/**
	 * Returns a variant of the text.
	 * @param guarded whether it first verifies the server ({@code part-guard.lua})
	 * @param copies whether it protects records from eviction ({@code copies.lua})
	 */
	public ScriptText text(ScriptClock clock, boolean guarded, boolean copies) {
		int index = 4 * clock.ordinal() + (guarded ? 1 : 0) + (copies ? 2 : 0);
		ScriptText text = this.texts.get(index);
		if (text == null) {
			String source = source(guarded, copies);
			text = new ScriptText(this, clock.translate(source), clock.needsKey(source));
			this.texts.set(index, text);
		}
		return text;
	}

}
